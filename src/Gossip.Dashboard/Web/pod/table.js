import { DataTable } from '../ui/data-table.js';
import { namespaceOf } from '../ui/format.js';
import { html } from '../ui/html.js';
import { nodeLink, podLink, workloadLink } from '../ui/parts.js';
import { PodBadge } from '../ui/status.js';

const all = {
  Name: pod => podLink(pod.key),
  State: pod => html`<${PodBadge} pod=${pod} />`,
  Workload: pod => pod.ofKind ? `${pod.ofKind[0]}: ${pod.ofKind[1] || 'warm'}` : workloadLink(pod.workload),
  Node: pod => nodeLink(pod.node),
  Restarts: pod => pod.restarts,
  Namespace: pod => namespaceOf(pod.key),
};

/** `without` names the columns that would be the same in every row. */
export function PodTable({ rows, without = [] }) {
  const columns = Object.fromEntries(Object.entries(all).filter(([heading]) => !without.includes(heading)));
  return html`<${DataTable} label="Pods" rows=${rows} columns=${columns} />`;
}
