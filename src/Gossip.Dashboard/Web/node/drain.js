// Drains a node as kubectl does: cordon it, then evict its pods until none is left. It goes on while the user looks at other pages.

import { escapeKey, get, post } from '../cluster/api.js';
import { Signal, sleep } from '../cluster/signal.js';
import { toast } from '../ui/toasts.js';

const POLL = 500;
// A disruption budget allows more once a replacement is ready, which takes seconds.
const RETRY = 2_000;

/**
 * @typedef {object} Drain
 * @property {'running'|'done'|'stopped'|'failed'} state
 * @property {Map<string, {gone: boolean, note: string, nextTry: number}>} pods
 * @property {string} error
 * @property {() => void} stop
 */

/** @type {Map<string, Drain>} The last drain of each node. */
export const drains = new Map();
export const drainChanged = new Signal();

export const mustLeave = pod => pod.drain !== 'stays';

/** @param {{unmanaged: boolean, localData: boolean}} consent What the user agreed to lose. */
export async function drain(name, consent) {
  const path = `nodes/${escapeKey(name)}`;
  await post(`${path}/cordon`);
  const stopped = new AbortController();
  const progress = { state: 'running', pods: new Map(), error: '', stop: () => stopped.abort() };
  drains.set(name, progress);
  drainChanged.emit();
  evictAll(path, consent, progress, stopped.signal).catch(error => {
    progress.error = error.message;
    return 'failed';
  }).then(state => {
    progress.state = state;
    if (state === 'done') toast('good', `Drained ${name}.`);
    if (state === 'failed') toast('bad', `Cannot drain ${name}: ${progress.error}`);
    drainChanged.emit();
  });
}

const isTransient = error => error.status === 0 || error.status === 409 || error.status === 429 || error.status >= 500;

async function evictAll(path, consent, progress, stopped) {
  while (!stopped.aborted) {
    try {
      const node = await get(path);
      if (!node.pods) throw new Error('Your role does not allow you to list its pods.');
      if (!node.cordoned && progress.pods.size) throw new Error('It was uncordoned.');
      const left = new Map(node.pods.filter(mustLeave).map(pod => [pod.key, pod]));
      for (const key of left.keys()) if (!progress.pods.has(key)) progress.pods.set(key, { note: '', nextTry: 0 });
      for (const [key, entry] of progress.pods) entry.gone = !left.has(key);
      progress.error = '';
      if (!left.size) return 'done';
      for (const [key, pod] of left)
        if (node.cordoned && pod.drain === 'evict' && !stopped.aborted) await evict(pod, consent, progress.pods.get(key));
    } catch (error) {
      if (!isTransient(error)) throw error;
      progress.error = error.message;
    }
    drainChanged.emit();
    await sleep(POLL, stopped);
  }
  return 'stopped';
}

async function evict(pod, consent, entry) {
  if (pod.unmanaged && !consent.unmanaged || pod.localData && !consent.localData)
    throw new Error(`${pod.key} arrived meanwhile, and evicting it would lose it or its data. Start the drain again.`);
  if (Date.now() < entry.nextTry) return;
  entry.nextTry = Date.now() + RETRY;
  try {
    await post(`pods/${escapeKey(pod.key)}/evict`);
    entry.note = '';
  } catch (error) {
    if (error.status !== 404 && !isTransient(error)) throw error;
    entry.note = error.status === 404 ? '' : error.message;
  }
}

addEventListener('beforeunload', event => {
  if ([...drains.values()].some(({ state }) => state === 'running')) event.preventDefault();
});
