// Hosts that fail at a queue's jobs. The queue's owner reports them, in one condition for all its queues.

import { cluster } from '../cluster/store.js';
import { capitalize } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Notice } from '../ui/parts.js';

const PREFIX = 'QueueHostFailing: ';

export const isAboutFailingHosts = condition => condition.startsWith(PREFIX);

/** `queue` and `host` each narrow it down. */
export function FailingHosts({ queue, host }) {
  const conditions = cluster.nodes.rows.flatMap(node => node.conditions).filter(isAboutFailingHosts);
  return [...new Set(conditions.flatMap(condition => condition.slice(PREFIX.length).split('; ')))]
    .filter(why => (!queue || why.includes(` of queue ${queue} (`)) && (!host || why.startsWith(`host ${host} `)))
    .map(why => html`<${Notice} tone="bad">${capitalize(why)}.<//>`);
}
