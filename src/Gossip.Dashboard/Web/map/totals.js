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

/** Null unless every part is known: a partial sum would look low. */
const knownSum = (rows, value) => rows.every(row => Number.isFinite(value(row))) ? sum(rows, value) : null;

/** Nodes that share a machine have and use no more than the machine does. */
function ofMachine(nodes, resource, index) {
  const capacity = sum(nodes, node => node[resource].capacity);
  const used = knownSum(nodes, node => cluster.usage.get(node.name)?.[index]);
  if (nodes.length === 1) return { capacity, used };
  const machine = machineOf(nodes[0]);
  return { capacity: Math.min(capacity, machine.size[index]), used: Math.min(used, machine.used[index]) };
}

const machineOf = node => cluster.usage.get(node.name)?.[2];

/** All live nodes as one. */
function Resources({ nodes }) {
  const machines = [...Map.groupBy(nodes, node => machineOf(node)?.id ?? node).values()];
  const [cpu, memory] = ['cpu', 'memory'].map((resource, index) => {
    const parts = machines.map(sharers => ofMachine(sharers, resource, index));
    const reserved = knownSum(nodes, node => node[resource].reserved);
    return { capacity: sum(parts, part => part.capacity), reserved, used: knownSum(parts, part => part.used) };
  });
  const total = { node: { cpu, memory }, usage: [cpu.used, memory.used] };
  return html`<${CpuMeter} ...${total} /><${MemoryMeter} ...${total} />`;
}

export function Totals() {
  const nodes = cluster.nodes.rows.filter(node => node.state !== 'left');
  const voters = nodes.filter(node => node.voter);
  const pods = [...cluster.pods.values()].filter(pod => pod.state !== 'succeeded');
  const alive = node => node.state === 'alive';
  return (nodes.length > 0 || cluster.sees.pods !== 'none') && html`
    <section class="card totals" aria-label="Totals">
      ${nodes.length > 0 && html`
        <${Count} label="Nodes" to=${href('nodes')} part=${sum(nodes, alive)} whole=${nodes.length} state="alive" />`}
      ${voters.length > 0 && html`
        <${Count} label="Voters" to=${href('nodes', { q: 'voter' })} part=${sum(voters, alive)} whole=${voters.length} state="alive" />`}
      ${cluster.sees.pods !== 'none' && html`
        <${Count} label=${cluster.sees.pods === 'all' ? 'Pods' : 'Pods that you can see'} to=${href('pods')}
          part=${sum(pods, pod => pod.state === 'ready')} whole=${pods.length} state="ready" />`}
      ${nodes.length > 0 && html`<${Resources} nodes=${nodes.filter(node => !isDown(node))} />`}
    </section>`;
}
