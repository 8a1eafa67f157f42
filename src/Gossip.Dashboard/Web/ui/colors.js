import { cluster, updated } from '../cluster/store.js';

// As many as styles/theme.css defines. Workloads share a colour only when there are more of them.
const COLORS = 10;

const assigned = new Map();
const uses = new Array(COLORS).fill(0);

/** The class that gives an element its workload's colour. A workload keeps it for as long as it exists. */
export function colorOf(workload) {
  // The largest workloads go first, so that they differ, and so that a reload shows the same colours.
  if (!assigned.size) cluster.workloads.rows.toSorted((a, b) => b.desired - a.desired).forEach(({ key }) => assign(key));
  if (!assigned.has(workload)) assign(workload);
  return `color-${assigned.get(workload)}`;
}

function assign(workload) {
  const color = uses.indexOf(Math.min(...uses));
  uses[color]++;
  assigned.set(workload, color);
}

updated.listen(({ changed }) => {
  if (!changed || assigned.size <= cluster.workloads.size) return;
  const withPods = new Set(Array.from(cluster.pods.values(), pod => pod.workload));
  for (const [workload, color] of assigned) {
    if (cluster.workloads.has(workload) || withPods.has(workload)) continue;
    uses[color]--;
    assigned.delete(workload);
  }
});
