// What the pages of queues, jobs and schedules share. Ids and the names of added schedules are any text, so they go in the query.

import { escapeKey, post } from '../cluster/api.js';
import { ActionButton, confirm } from '../ui/actions.js';
import { capitalize } from '../ui/format.js';
import { html, useEffect, useState } from '../ui/html.js';
import { Bar } from '../ui/meter.js';
import { Card, Forbidden } from '../ui/parts.js';
import { href, route } from '../ui/route.js';
import { Badge } from '../ui/status.js';

export const POLL = 2_000;

export const hostApps = ['Host apps', 'host'];

export const withQuery = (path, query) => `${path}?${new URLSearchParams(Object.entries(query).filter(([, value]) => value))}`;

export const queueLink = name => html`<a href=${href(`host/queues/${name}`)}>${name}</a>`;

export const jobLink = (queue, id) => html`<a href=${href(`host/queues/${queue}/job`, { id })}><code>${id}</code></a>`;

/** A job's name with its id below. */
export const namedJobLink = ({ queue, id, name }) => html`
  <a class="job-name" href=${href(`host/queues/${queue}/job`, { id })}>${name} <code>${id}</code></a>`;

const tones = { ready: 'accent', running: 'busy', blocked: 'warn', paused: 'warn', succeeded: 'good', failed: 'bad', hostlost: 'bad' };

export const stateBadge = state => state &&
  html`<${Badge} tone=${tones[state] ?? 'quiet'} text=${state === 'hostlost' ? 'Host lost' : capitalize(state)} />`;

/** An error's first line and its inner exceptions, with the rest one click away. */
export function errorText(error) {
  if (!error) return null;
  const [headline, ...lines] = error.split('\n');
  const isCause = line => line.startsWith(' ---> ');
  const rest = lines.filter(line => !isCause(line));
  return html`
    <div class="failure">
      ${[headline, ...lines.filter(isCause)].map(line => html`<p class="error">${line}</p>`)}
      ${rest.length > 0 && html`<details><summary>Details</summary><pre>${rest.join('\n').replace(/^\n/, '')}</pre></details>`}
    </div>`;
}

export const progressBar = progress => progress && html`
  <div>
    <span class="ratio"><${Bar} value=${progress.percent} max=${100} tone="busy" />${progress.percent}%</span>
    <p class="message">${progress.message}</p>
  </div>`;

/** Indents JSON without parsing it, which would round large numbers. */
function indented(json) {
  let depth = 0;
  const newLine = change => `\n${'  '.repeat(Math.max(0, Math.min(20, depth += change)))}`;
  return json.replace(/"(?:[^"\\]|\\.)*"|\{\}|\[\]|[{}[\],:]|\s+/g, token => {
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    return token === ',' ? token + newLine(0) : token === ':' ? ': ' : token.trim();
  });
}

/** `json` is undefined if there is none, and null if the visitor may not see it. */
export const JsonCard = ({ title, json }) => json !== undefined && html`
  <${Card} title=${title}>
    ${json === null ? html`<${Forbidden} what="it" />` : html`<pre class="json" tabindex="0">${indented(json)}</pre>`}
  <//>`;

/** The buttons that fit a job's state, or false. */
export function jobActions(queue, { id, state }, can, refresh) {
  const send = verb => () => post(`queues/${escapeKey(queue)}/${verb}`, { id }).finally(refresh);
  const retry = { failed: can.retry && 'Retry', delayed: can.run && 'Run now' }[state];
  const remove = state === 'failed' ? can.delete && 'Delete' : can.cancel && !['succeeded', 'cancelled'].includes(state) && 'Cancel';
  const ask = () => confirm({
    title: `${remove} this job?`,
    body: html`
      <p><code>${id}</code></p>
      <p>${state === 'running' && 'Its handler is told to stop. '}It cannot run again, unless its queue keeps payloads.</p>`,
    verb: `${remove} job`,
    dismiss: 'Keep it',
    danger: true,
    done: state === 'failed' ? 'Deleted the job.' : 'Cancelled the job.',
    run: send(remove.toLowerCase()),
  });
  return (retry || remove) && html`
    <span class="buttons">
      ${retry && html`
        <${ActionButton} class="small" aria-label="${retry}: ${id}" done="The job is ready to run."
          run=${send(state === 'failed' ? 'retry' : 'run')}>${retry}<//>`}
      ${remove && html`<button class="small" aria-label="${remove}: ${id}" onClick=${ask}>${remove}</button>`}
    </span>`;
}

export function RunAgainButton({ job: { queue, id, name }, refresh }) {
  const ask = () => confirm({
    title: 'Run this job again?',
    body: html`<p>${name} <code>${id}</code></p><p>Its handler gets the same payload, and repeats whatever it did.</p>`,
    verb: 'Run job',
    done: 'The job is ready to run.',
    run: () => post(`queues/${escapeKey(queue)}/rerun`, { id }).finally(refresh),
  });
  return html`<button class="small" onClick=${ask}>Run again</button>`;
}

export const PauseButton = ({ name, paused, can, send }) => (paused ? can.resume : can.pause) && html`
  <${ActionButton} run=${() => send(paused ? 'resume' : 'pause')} done="${paused ? 'Resumed' : 'Paused'} ${name}.">
    ${paused ? 'Resume' : 'Pause'}
  <//>`;

/** The filter's text once typing has paused, because the server searches. */
export function useSearch() {
  const { q = '' } = route().query;
  const [search, setSearch] = useState(q);
  useEffect(() => {
    const timer = setTimeout(setSearch, 250, q);
    return () => clearTimeout(timer);
  }, [q]);
  return search.trim();
}

/** Pages are links, so the browser's Back button leads to the previous one. */
export function CursorPager({ next, state }) {
  const { path, query } = route();
  const link = (cursor, text) => html`
    <a href=${href(path.join('/'), { ...query, state, cursor })}
      onClick=${event => event.target.closest('.card').scrollIntoView()}>${text}</a>`;
  return (query.cursor || next) && html`
    <footer class="pager">${query.cursor && link('', 'First page')}${next && link(next, 'Next page')}</footer>`;
}
