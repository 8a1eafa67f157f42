// The auction that placed a pod, or that keeps failing to.

import { capitalize, count, number } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Bar } from '../ui/meter.js';
import { Card, nodeLink, Notice, time } from '../ui/parts.js';
import { Badge } from '../ui/status.js';

export function Why({ pod }) {
  const { headline, round, bids, rejections, diagnosis } = pod.why;
  const remarks = pod.why.remarks.filter(remark => !/^round \d/.test(remark)); // Round says it better
  const best = Math.max(...bids.map(bid => bid.score));
  return html`
    <${Card} name="why" title=${pod.node ? `Why it is on ${pod.node}` : pod.state === 'pending' ? 'Why it is pending' : 'Placement'}>
      <div class="body stack">
        <p class="headline">${capitalize(headline)}</p>
        ${diagnosis && html`<${Diagnosis} ...${diagnosis} />`}
        ${round && html`<${Round} ...${round} shown=${bids.length + rejections.length} />`}
        ${bids.length + rejections.length > 0 && html`
          <ol class="bids">
            ${bids.map(bid => html`<${Bid} key=${bid.node} ...${bid} max=${best} />`)}
            ${rejections.map(({ node, reason }) => html`
              <li key=${node} class="rejection">
                <span class="bidder">${nodeLink(node)}</span><span>${reason}</span>
                ${reason === 'no response' ? html`<${Badge} text="No bid" />` : html`<${Badge} tone="warn" text="Rejected" />`}
              </li>`)}
          </ol>`}
        ${remarks.length > 0 && html`<ul class="remarks">${remarks.map(remark => html`<li>${capitalize(remark)}</li>`)}</ul>`}
      </div>
    <//>`;
}

/** An auctioneer does not ask a node whose last report rules it out, but lists it with the rejections. */
function responses({ asked, bids, shown }) {
  if (!asked) return shown ? "The nodes' last reports ruled them out, so it needed no bids." : 'It found no node that could bid.';
  const result = `It asked ${count(asked, 'node')}, and ${bids ? number(bids) : 'none'} bid.`;
  if (shown > asked) return `${result} The others' last reports ruled them out.`;
  return shown < asked && shown > 0 ? `${result} The best ${shown === 1 ? 'response is' : `${shown} responses are`} kept.` : result;
}

const Round = round => html`<p class="muted">${nodeLink(round.auctioneer)} ran the auction ${time(round.at)}. ${responses(round)}</p>`;

const Bid = ({ node, score, won, parts, note, max }) => html`
  <li class=${won ? 'bid won' : 'bid'}>
    <span class="bidder">${nodeLink(node)}</span>
    <span class="ratio wide"><${Bar} value=${score} max=${max} tone=${won ? 'accent' : 'quiet'} /><b>${score}</b></span>
    ${won ? html`<${Badge} tone="good" text="Won" />` : html`<span />`}
    ${(parts.length > 0 || note) && html`
      <p class="message">${[...parts.map(({ name, value }) => `${name} ${value}`), note].filter(Boolean).join(' · ')}</p>`}
  </li>`;

/** Every live node, counted once under the first rule that keeps the pod away from it. */
const Diagnosis = ({ nodes, fit, causes, hopeless }) => html`
  ${hopeless && html`<${Notice} tone="bad">${capitalize(hopeless)}<//>`}
  <ul class="causes">
    ${fit > 0 && html`<li><${Bar} value=${fit} max=${nodes} tone="good" />${number(fit)} could run it</li>`}
    ${causes.map(cause => html`<li><${Bar} value=${cause.count} max=${nodes} tone="warn" />${cause.text}</li>`)}
  </ul>`;
