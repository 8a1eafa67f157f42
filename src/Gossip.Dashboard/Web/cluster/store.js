// The page's copy of the cluster, kept current by the stream's frames. Rows are replaced, never changed.

import { Signal } from './signal.js';
import { followSlots } from './slots.js';
import { Table } from './table.js';

/** @import { Frame, Node, Pod, Usage } from './types.js' */

/**
 * What one frame did. `nodes` and `pods` are pairs of a row before and after; one is undefined if the row is new or gone.
 * @typedef {{nodes: [Node?, Node?][], pods: [Pod?, Pod?][], first: boolean, changed: boolean} & ReturnType<followSlots>} Change
 */

export const cluster = {
  loaded: false,
  self: '',
  user: '',
  sees: { nodes: true, pods: 'all', host: false },
  nodes: new Table(),
  workloads: new Table(),
  pods: new Table(),
  services: new Table(),
  /** @type {Map<string, Table>} The pods of each node that has any. Those without a node are under ''. */
  podsByNode: new Map(),
  /** @type {Map<string, number>} How many pods each namespace has, if it has any. */
  podCounts: new Map(),
  /** @type {Map<string, ?Usage>} */
  usage: new Map(),
  problems: { total: 0, items: [] },
};

/** Emits a Change after each frame, before the page is drawn again. */
export const updated = new Signal();

let clockOffset = 0;

/** The time at the node. The browser's clock may be wrong. */
export const now = () => Date.now() + clockOffset;

/** @param {Frame} frame */
export function apply(frame) {
  clockOffset = frame.now - Date.now();
  const first = !cluster.loaded;
  if (frame.reset) {
    Object.assign(cluster, { loaded: true, self: frame.self, user: frame.user, sees: frame.sees, problems: { total: 0, items: [] } });
    cluster.usage.clear();
  }
  const update = (name, rows = []) => merge(cluster[name], rows, frame.reset ? null : frame.gone?.[name] ?? []);
  const nodes = update('nodes', frame.nodes);
  const pods = update('pods', frame.pods?.map(toPod));
  update('workloads', frame.workloads);
  update('services', frame.services);
  for (const [before, after] of pods) {
    index(before, after);
    if (!before || !after) count(before ?? after, after ? 1 : -1);
  }
  for (const [node, usage] of Object.entries(frame.usage ?? {})) cluster.usage.set(node, usage);
  cluster.problems = frame.problems ?? cluster.problems;
  updated.emit({ nodes, pods, first, changed: Boolean(frame.changed || frame.reset), ...followSlots(pods) });
}

const toPod = ([key, workload, node, state, reason, restarts, move, slot = key, ofKind]) =>
  ({ key, workload, node, state, reason, restarts, move, slot, ofKind });

const keyOf = row => row.key ?? row.name;

/** Without `gone`, the rows are all there is. So a reconnection, too, shows up as the changes that were missed. */
function merge(table, rows, gone) {
  const changes = [];
  const kept = gone || !table.size ? null : new Set(rows.map(keyOf));
  for (const key of gone ?? [...table.keys()].filter(key => !kept.has(key))) {
    if (!table.has(key)) continue;
    changes.push([table.get(key), undefined]);
    table.delete(key);
  }
  for (const row of rows) {
    changes.push([table.get(keyOf(row)), row]);
    table.set(keyOf(row), row);
  }
  return changes;
}

function index(before, after) {
  const { podsByNode } = cluster;
  if (before && before.node !== after?.node) {
    podsByNode.get(before.node).delete(before.key);
    if (!podsByNode.get(before.node).size) podsByNode.delete(before.node);
  }
  if (!after) return;
  if (!podsByNode.has(after.node)) podsByNode.set(after.node, new Table());
  podsByNode.get(after.node).set(after.key, after);
}

function count({ key }, change) {
  const namespace = key.slice(0, key.indexOf('/'));
  const total = (cluster.podCounts.get(namespace) ?? 0) + change;
  if (total) cluster.podCounts.set(namespace, total);
  else cluster.podCounts.delete(namespace);
}

/** @returns {Pod|undefined} The pod that is running in a slot, or is about to. */
export const podInSlot = slot => cluster.pods.rows.findLast(pod => pod.slot === slot && pod.state !== 'terminating');

const none = [];

/** @returns {Pod[]} The same array until one of the node's pods changes. */
export const podsOn = node => cluster.podsByNode.get(node)?.rows ?? none;
