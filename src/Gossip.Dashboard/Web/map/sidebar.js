import { activity } from '../cluster/activity.js';
import { cluster } from '../cluster/store.js';
import { ArrowKeys } from '../ui/arrow-keys.js';
import { matchesPod } from '../ui/filter.js';
import { nameOf, namespaceOf, number } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Card, Empty, nodeLink, podLink, swatch, time, workloadLink } from '../ui/parts.js';
import { href } from '../ui/route.js';

const MAX_WORKLOADS = 10;

const states = {
  ready: 'Ready', unready: 'Not ready', starting: 'Starting', pending: 'Pending',
  failing: 'Failing', failed: 'Failed', terminating: 'Stopping', succeeded: 'Done',
};

/** The workloads that have pods on the map, largest first. */
function tally(pods, filter) {
  const workloads = new Map();
  for (const pod of pods.values()) {
    if (!matchesPod(filter, pod)) continue;
    if (!workloads.has(pod.workload)) workloads.set(pod.workload, { key: pod.workload, pods: 0, ready: 0 });
    const workload = workloads.get(pod.workload);
    workload.pods++;
    if (pod.state === 'ready' || pod.state === 'succeeded') workload.ready++;
  }
  return [...workloads.values()].sort((a, b) => b.pods - a.pods || (a.key < b.key ? -1 : 1));
}

const noPods = () =>
  cluster.sees.pods === 'all' ? html`No pods yet. Try <code>gossip apply -f FILE</code>.` : 'No pods that your role can see.';

export function Legend({ pods, filter }) {
  const workloads = tally(pods, filter);
  const more = workloads.length - MAX_WORKLOADS;
  return html`
    <${Card} title="Workloads" name="legend"
      aside=${more > 0 && html`<a href=${href('workloads', { ns: filter.namespace })}>${number(more)} more</a>`}>
      ${workloads.length ? html`
        <${ArrowKeys} label="Workloads">
          <ul>
            ${workloads.slice(0, MAX_WORKLOADS).map(({ key, pods, ready }) => html`
              <li key=${key} data-row title=${key}>
                ${workloadLink(key)}
                <span class="muted namespace">${namespaceOf(key) !== 'default' && namespaceOf(key)}</span>
                <span class=${ready < pods ? 'short' : 'muted'}>${number(ready)}/${number(pods)}</span>
              </li>`)}
          </ul>
        <//>` : html`<${Empty}>${pods.size ? 'No pod matches.' : noPods()}<//>`}
      <ul class="key" aria-hidden="true">
        ${Object.entries(states).map(([state, text]) => html`<li><i class="pod ${state}" />${text}</li>`)}
        <li><i class="sample reserved" />Reserved</li>
        <li><i class="sample used" />Used</li>
      </ul>
    <//>`;
}

const Entry = ({ entry }) => html`
  <li data-row>
    ${entry.pod
      ? html`<p title=${nameOf(entry.pod)}>${swatch(entry.workload)}${podLink(entry.pod)}</p>${time(entry.at)}
          <p class="message">${entry.text}</p>`
      : html`<p>${nodeLink(entry.node)} ${entry.text}</p>${time(entry.at)}`}
  </li>`;

export const Activity = () => html`
  <${Card} title="Activity" name="activity">
    ${activity.length
      ? html`<${ArrowKeys} label="Activity"><ol>${activity.map(entry => html`<${Entry} key=${entry.id} entry=${entry} />`)}</ol><//>`
      : html`<${Empty}>Nodes that come and go, and pods that move, appear here as it happens.<//>`}
  <//>`;
