// What happened to nodes, and which pods moved, since the page was opened. It is derived from the stream's changes.

import { now, updated } from './store.js';

const MAX_ENTRIES = 30;

const nodeNews = { alive: 'is back', suspect: 'stopped responding', dead: 'was declared dead', away: 'is restarting', left: 'left' };

/**
 * Newest first. An entry has either `node`, or `pod` and `workload`.
 * @type {{id: number, at: number, node?: string, text: string, pod?: string, workload?: string}[]}
 */
export const activity = [];

/** The last node of each pod that has none now. */
const displaced = new Map();
let nextId = 0;

function add(entry) {
  activity.unshift({ id: nextId++, at: now(), ...entry });
  activity.length = Math.min(activity.length, MAX_ENTRIES);
}

function describe(before, after) {
  if (!before) return 'joined';
  if (!after) return 'was removed';
  if (before.state === 'suspect' && after.state === 'alive') return 'responds again';
  if (before.state !== after.state) return nodeNews[after.state];
  if (before.cordoned !== after.cordoned) return after.cordoned ? 'was cordoned' : 'was uncordoned';
}

updated.listen(({ nodes, pods, first }) => {
  if (first) return;
  for (const [before, after] of nodes) {
    const text = describe(before, after);
    if (text) add({ node: (after ?? before).name, text });
  }
  for (const [before, after] of pods) {
    if (!before) continue;
    const from = before.node || displaced.get(before.key);
    displaced.delete(before.key);
    if (!from || !after) continue;
    const { key, workload, node, move } = after;
    if (!node) displaced.set(key, from);
    else if (node !== from) add({ pod: key, workload, text: `moved from ${from} to ${node}${move?.why ? `: ${move.why}` : ''}` });
    else if (before.move?.state === 'moving' && move?.state === 'stayed') add({ pod: key, workload, text: move.message });
  }
});
