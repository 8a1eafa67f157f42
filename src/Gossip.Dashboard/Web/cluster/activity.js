// What happened to nodes, and which pods moved, since the page was opened. It is derived from the stream's changes.

import { now, updated } from './store.js';

const MAX_ENTRIES = 30;

const nodeNews = { alive: 'is back', suspect: 'stopped responding', dead: 'was declared dead', away: 'is restarting', left: 'left' };

/**
 * Newest first. An entry has either `node`, or `pod` and `workload`.
 * @type {{id: number, at: number, node?: string, text: string, pod?: string, workload?: string}[]}
 */
export const activity = [];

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

updated.listen(({ nodes, pods, moves, first }) => {
  if (first) return;
  for (const [before, after] of nodes) {
    const text = describe(before, after);
    if (text) add({ node: (after ?? before).name, text });
  }
  for (const { pod: { key, workload, node, move }, from } of moves) {
    add({ pod: key, workload, text: `moved from ${from} to ${node}${move?.why ? `: ${move.why}` : ''}` });
  }
  for (const [before, after] of pods) {
    const hasStayed = before?.move?.state === 'moving' && after?.move?.state === 'stayed';
    if (hasStayed) add({ pod: after.key, workload: after.workload, text: after.move.message });
  }
});
