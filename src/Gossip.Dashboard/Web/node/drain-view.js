// The cluster runs a drain. The page only begins it, shows it and stops it.

import { escapeKey, post } from '../cluster/api.js';
import { ActionButton, confirm } from '../ui/actions.js';
import { DataTable } from '../ui/data-table.js';
import { count, nameOf } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Bar } from '../ui/meter.js';
import { Card, nodeLink, Notice, podLink } from '../ui/parts.js';
import { Badge } from '../ui/status.js';

const MAX_NAMES = 5;

export const drainPath = name => `nodes/${escapeKey(name)}/drain`;

const names = keys => keys.slice(0, MAX_NAMES).map(nameOf).join(', ') + (keys.length > MAX_NAMES ? ', …' : '');

/** The errors of a drain name the flags of `gossip drain`, so each choice shows its flag. */
const choice = (name, text, flag) => html`
  <label class="check"><input type="checkbox" name=${name} /><span>${text} (<code>${flag}</code>)</span></label>`;

/** @param {() => void} started Called once the cluster has begun the drain. */
export function askToDrain(node, started) {
  const pods = (node.pods ?? []).filter(pod => pod.drain !== 'stays');
  const withData = pods.filter(pod => pod.localData).map(pod => pod.key);
  const tied = node.tiedSleepers ?? [];
  confirm({
    title: `Drain ${node.name}?`,
    body: html`
      <p>
        This cordons the node and moves ${count(pods.length, 'pod')}. Where it can, a replacement starts before its pod stops.
        The drain goes on if you close this tab.
      </p>
      ${tied.length > 0 && html`
        <${Notice} tone="warn">These sleep with a volume on this node, and cannot wake while it is off: ${names(tied)}<//>`}
      ${withData.length > 0 && choice('deletesFiles', `Delete the emptyDir files of ${names(withData)}`, '--delete-emptydir-data')}
      ${choice('movesVolumes', 'Move local volumes with their pods', '--move-volumes')}
      ${choice('stopsFirst', 'Stop pods first, even if no other node can take them', '--stop-first')}
      ${choice('allowsDegraded', 'Accept volumes with only one current copy', '--allow-degraded')}`,
    verb: 'Drain',
    danger: true,
    run: form => post(drainPath(node.name), Object.fromEntries([...form.keys()].map(option => [option, true]))).finally(started),
  });
}

const states = { Running: ['busy', 'Draining'], Drained: ['good', 'Drained'], Stopped: ['quiet', 'Stopped'], Failed: ['bad', 'Failed'] };

const words = { evicting: 'Evicting', waiting: 'Waiting', leaving: 'Terminating', gone: 'Evicted', stays: 'Stays', failed: 'Cannot move' };

const withCause = (text, why) => html`${text}${why && `: ${why}`}`;

const podRow = (pod, index) => ({
  key: `pod-${index}`,
  what: pod.state === 'gone' ? pod.name : podLink(`${pod.namespace}/${pod.name}`),
  progress: withCause(pod.movedTo ? html`Moved to ${nodeLink(pod.movedTo)}` : words[pod.state], pod.why),
});

function otherRow(what, { state, node, why }) {
  const text = state === 'moved' && node ? html`Moved to ${nodeLink(node)}` : state[0].toUpperCase() + state.slice(1);
  return { key: what, what, progress: withCause(text, why) };
}

const rowsOf = drain => [
  ...drain.volumes.map(volume => otherRow(`volume ${volume.namespace}/${volume.name}`, volume)),
  ...drain.pods.map(podRow),
  ...drain.hostApps.map(group => otherRow(`${group.kind}/${group.name}`, group)),
  ...drain.replicas.map(replica => otherRow(`replica of ${replica.namespace}/${replica.name}`, replica)),
];

/** @param {{name: string, drain: object, changed: () => void, mayStop: boolean}} props */
export function DrainProgress({ name, drain, changed, mayStop }) {
  const [tone, text] = states[drain.state];
  const rows = rowsOf(drain);
  const leaving = drain.pods.filter(pod => pod.state !== 'stays');
  const gone = leaving.filter(pod => pod.state === 'gone').length;
  const staying = [...drain.volumes, ...drain.pods, ...drain.hostApps, ...drain.replicas].filter(one => one.state === 'stays').length;
  return html`
    <${Card} title="Drain" name="drain" aside=${html`
      <${Badge} tone=${tone} text=${text} />
      ${drain.state === 'Running' && mayStop && html`
        <${ActionButton} class="small" run=${() => post(`${drainPath(name)}/stop`).finally(changed)}>Stop<//>`}`}>
      <div class="body stack">
        <p class="ratio wide" role="status">
          <${Bar} value=${gone} max=${leaving.length} tone=${tone} />
          ${gone} of ${count(leaving.length, 'pod')} evicted${staying > 0 && `, ${staying} staying`}
        </p>
        ${drain.activity && html`<p>${drain.activity}</p>`}
        ${drain.error && html`
          <${Notice} tone=${drain.state === 'Failed' ? 'bad' : 'warn'}>
            ${drain.error}${drain.details.map(line => html`<br />${line}`)}
          <//>`}
        ${drain.log.map(line => html`<${Notice}>${line.text}<//>`)}
      </div>
      ${rows.length > 0 && html`
        <${DataTable} label="Progress of the drain" rows=${rows} pageKey="drain"
          columns=${{ What: row => row.what, Progress: row => row.progress }} />`}
    <//>`;
}
