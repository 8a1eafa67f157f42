// Work that waits because it may have crashed its host. Nodes report it as a condition. `work` picks one, such as `schedule report`.

import { cluster } from '../cluster/store.js';
import { html } from '../ui/html.js';
import { Notice } from '../ui/parts.js';
import { Badge } from '../ui/status.js';

const reports = work => [...new Set(cluster.nodes.rows.flatMap(node => node.conditions))]
  .map(condition => condition.match(/^Work(?<type>SetAside|Suspected): (?<names>.*?): (?<why>.*)/s)?.groups)
  .filter(report => report && (!work || report.names.split(/, | and |\//).includes(work)));

export const HeldBack = ({ work }) => reports(work).map(({ type, names, why }) =>
  html`<${Notice} tone=${type === 'SetAside' ? 'bad' : 'warn'}><strong>${names}</strong>: ${why}.<//>`);

/** A tick that is held back is recorded as running. */
export const heldBackBadge = work => reports(work).length > 0 && html`<${Badge} tone="warn" text="Held back" />`;
