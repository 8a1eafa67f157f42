// A pod that is replaced or moved gets a new name, but keeps its slot. Following slots tells which pod comes after which.

/** @import { Pod } from './types.js' */

/** @type {Map<string, {pods: number, newest?: string, node?: string}>} `node` is where the slot last ran. */
const slots = new Map();

/** A move's new pod may still fail, and the old one then stays. */
const isOnTrial = ({ move, node, state }) => move?.state === 'moving' && move.to === node && state !== 'ready';

const nodeOf = pod => !pod || pod.state === 'terminating' || isOnTrial(pod) ? '' : pod.node;

/**
 * @param {[Pod?, Pod?][]} changes
 * @returns {{origins: Map<string, string>, moves: {pod: Pod, from: string}[]}} `origins` has, by key, each pod that has appeared on
 *   another card, with the key that it had before. `moves` has those that now run in place of a pod on another node.
 */
export function followSlots(changes) {
  const origins = new Map();
  const moves = [];
  for (const [before, after] of changes) {
    if (!after) continue;
    if (!slots.has(after.slot)) slots.set(after.slot, { pods: 0 });
    const slot = slots.get(after.slot);
    if (!before) slot.pods++;
    if (after.state === 'terminating') continue;
    if (before?.node !== after.node) {
      const origin = before?.key ?? slot.newest;
      if (origin) origins.set(after.key, origin);
      slot.newest = after.key;
    }

    const node = nodeOf(after);
    if (!node || node === nodeOf(before)) continue;
    if (slot.node && slot.node !== node) moves.push({ pod: after, from: slot.node });
    slot.node = node;
  }

  // Last, because a pod's replacement may come in the frame in which it goes.
  for (const [before, after] of changes) {
    if (!after && --slots.get(before.slot).pods === 0) slots.delete(before.slot);
  }
  return { origins, moves };
}
