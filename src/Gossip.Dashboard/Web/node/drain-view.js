import { cluster } from '../cluster/store.js';
import { confirm } from '../ui/actions.js';
import { DataTable } from '../ui/data-table.js';
import { count, nameOf } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Bar } from '../ui/meter.js';
import { Card, nodeLink, Notice, podLink } from '../ui/parts.js';
import { Badge } from '../ui/status.js';
import { drain, mustLeave } from './drain.js';

const MAX_NAMES = 5;

const names = pods => pods.slice(0, MAX_NAMES).map(pod => nameOf(pod.key)).join(', ') + (pods.length > MAX_NAMES ? ', …' : '');

export function askToDrain(node) {
  const pods = (node.pods ?? []).filter(mustLeave);
  const withData = pods.filter(pod => pod.localData);
  const tied = (node.tiedSleepers ?? []).map(key => ({ key }));
  confirm({
    title: `Drain ${node.name}?`,
    body: html`
      <p>This cordons the node and evicts ${count(pods.length, 'pod')}, as fast as their disruption budgets allow. Keep this tab open.</p>
      ${tied.length > 0 && html`
        <${Notice} tone="warn">These sleep with a volume on this node, and cannot wake while it is off: ${names(tied)}<//>`}
      ${withData.length > 0 && html`
        <label class="check"><input type="checkbox" required />Delete the emptyDir data of ${names(withData)}</label>`}`,
    verb: 'Drain',
    danger: true,
    run: () => drain(node.name, withData.length > 0),
  });
}

const states = { running: ['busy', 'Draining'], done: ['good', 'Drained'], stopped: ['quiet', 'Stopped'], failed: ['bad', 'Failed'] };

function outcome({ key, gone, note }, name, running) {
  const node = cluster.pods.get(key)?.node;
  if (!gone) return note || (running ? 'Evicting…' : 'Still here');
  return node && node !== name ? html`Moved to ${nodeLink(node)}` : node === '' ? 'Evicted, and waiting for a node' : 'Evicted';
}

/** @param {{name: string, progress: import('./drain.js').Drain}} props */
export function DrainProgress({ name, progress }) {
  const pods = [...progress.pods.values()];
  const gone = pods.filter(pod => pod.gone).length;
  const [tone, text] = states[progress.state];
  const running = progress.state === 'running';
  return html`
    <${Card} title="Drain" name="drain" aside=${html`
      <${Badge} tone=${tone} text=${text} />${running && html`<button class="small" onClick=${progress.stop}>Stop</button>`}`}>
      <div class="body stack">
        <p class="ratio wide" role="status">
          <${Bar} value=${gone} max=${pods.length} tone=${tone} />${gone} of ${count(pods.length, 'pod')} evicted
        </p>
        ${progress.error && html`<${Notice} tone=${running ? 'warn' : 'bad'}>${progress.error}<//>`}
      </div>
      ${pods.length > 0 && html`
        <${DataTable} label="Evictions" rows=${pods} pageKey="evictions"
          columns=${{ Pod: pod => podLink(pod.key), Progress: pod => outcome(pod, name, running) }} />`}
    <//>`;
}
