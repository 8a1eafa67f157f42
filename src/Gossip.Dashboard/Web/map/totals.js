import { cluster } from '../cluster/store.js';
import { number } from '../ui/format.js';
import { html } from '../ui/html.js';
import { CpuMeter, MemoryMeter } from '../ui/meter.js';
import { href } from '../ui/route.js';
import { isDown } from '../ui/status.js';

const sum = (rows, value) => rows.reduce((total, row) => total + value(row), 0);

const Count = ({ label, to, part, whole, state }) => html`
  <a class="total-count" href=${to}>
    <span class="meter-label">${label}</span>
    <span><b class=${part < whole ? 'short' : ''}>${number(part)}</b> of ${number(whole)} ${state}</span>
  </a>`;

/** All live nodes as one. Use is left out until every one of them has reported it: a partial sum would look low. */
function Resources({ nodes }) {
  const total = name => ({ capacity: sum(nodes, node => node[name].capacity), reserved: sum(nodes, node => node[name].reserved) });
  const node = { cpu: total('cpu'), memory: total('memory') };
  const samples = nodes.map(({ name }) => cluster.usage.get(name));
  const usage = samples.every(Boolean) ? [0, 1].map(index => sum(samples, sample => sample[index])) : null;
  return html`<${CpuMeter} node=${node} usage=${usage} /><${MemoryMeter} node=${node} usage=${usage} />`;
}

export function Totals() {
  const nodes = cluster.nodes.rows.filter(node => node.state !== 'left');
  const voters = nodes.filter(node => node.voter);
  const pods = [...cluster.pods.values()].filter(pod => pod.state !== 'succeeded');
  const alive = node => node.state === 'alive';
  return html`
    <section class="card totals" aria-label="Totals">
      ${nodes.length > 0 && html`
        <${Count} label="Nodes" to=${href('nodes')} part=${sum(nodes, alive)} whole=${nodes.length} state="alive" />`}
      ${voters.length > 0 && html`
        <${Count} label="Voters" to=${href('nodes', { q: 'voter' })} part=${sum(voters, alive)} whole=${voters.length} state="alive" />`}
      <${Count} label="Pods" to=${href('pods')} part=${sum(pods, pod => pod.state === 'ready')} whole=${pods.length} state="ready" />
      ${nodes.length > 0 && html`<${Resources} nodes=${nodes.filter(node => !isDown(node))} />`}
    </section>`;
}
