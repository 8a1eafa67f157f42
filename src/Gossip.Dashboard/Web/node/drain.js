// Drains a node as kubectl does: cordon it, then evict its pods until none is left. It goes on while the user looks at other pages.

import { escapeKey, get, post } from '../cluster/api.js';
import { Signal, sleep } from '../cluster/signal.js';
import { evict } from '../pod/evict.js';
import { toast } from '../ui/toasts.js';

const POLL = 500;
// A disruption budget allows more once a replacement is ready, which takes seconds.
const RETRY = 2_000;
// Of the browser's six connections, the stream, this page and the drain's polling need one each.
const MAX_EVICTIONS = 3;

/**
 * @typedef {object} Drain
 * @property {'running'|'done'|'stopped'|'failed'} state
 * @property {Map<string, {key: string, gone: boolean, note: string, nextTry: number}>} pods `nextTry` is infinite during a try.
 * @property {string} error
 * @property {Error} [failure] Of an eviction that cannot succeed.
 * @property {() => void} stop
 */

/** @type {Map<string, Drain>} The last drain of each node. */
export const drains = new Map();
export const drainChanged = new Signal();

export const mustLeave = pod => pod.drain !== 'stays';

/** Once a pod has a successor, the instance that is still ending is called `NAME-runN`. It counts as the same pod. */
function evictedAs(pod, progress) {
  const original = pod.key.replace(/-run\d+$/, '');
  return pod.drain === 'leaving' && progress.pods.has(original) ? original : pod.key;
}

/** @param {boolean} mayLoseData Whether the user agreed to evict pods with an emptyDir volume. */
export async function drain(name, mayLoseData) {
  const path = `nodes/${escapeKey(name)}`;
  await post(`${path}/cordon`);
  const stopped = new AbortController();
  const progress = { state: 'running', pods: new Map(), error: '', stop: () => stopped.abort() };
  drains.set(name, progress);
  drainChanged.emit();
  evictAll(path, mayLoseData, progress, stopped.signal).catch(error => {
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

async function evictAll(path, mayLoseData, progress, stopped) {
  while (!stopped.aborted) {
    try {
      const node = await get(path);
      if (!node.pods) throw new Error('Your role does not allow you to list its pods.');
      if (!node.cordoned) throw new Error('It was uncordoned.');
      const left = new Set(node.pods.filter(mustLeave).map(pod => evictedAs(pod, progress)));
      for (const key of left) if (!progress.pods.has(key)) progress.pods.set(key, { key, note: '', nextTry: 0 });
      for (const [key, entry] of progress.pods) entry.gone = !left.has(key);
      progress.error = '';
      if (!left.size) return 'done';
      if (progress.failure) throw progress.failure;
      if (!stopped.aborted) startEvictions(node.pods.filter(pod => pod.drain === 'evict'), mayLoseData, progress);
    } catch (error) {
      if (!isTransient(error)) throw error;
      progress.error = error.message;
    }
    drainChanged.emit();
    await sleep(POLL, stopped);
  }
  return 'stopped';
}

/** Starts the evictions that are due, those that have waited longest first, so that blocked pods do not hold up the others. */
function startEvictions(pods, mayLoseData, progress) {
  const unagreed = pods.find(pod => pod.localData && !mayLoseData);
  if (unagreed) throw new Error(`${unagreed.key} arrived meanwhile, and evicting it would delete its data. Start the drain again.`);
  const running = [...progress.pods.values()].filter(entry => entry.nextTry === Infinity).length;
  const due = pods.map(({ key }) => progress.pods.get(key)).filter(entry => entry.nextTry <= Date.now());
  for (const entry of due.sort((a, b) => a.nextTry - b.nextTry).slice(0, MAX_EVICTIONS - running)) {
    entry.nextTry = Infinity;
    evict(entry.key).then(() => entry.note = '', error => {
      entry.note = error.status === 404 ? '' : error.message;
      if (error.status !== 404 && !isTransient(error)) progress.failure = error;
    }).finally(() => entry.nextTry = Date.now() + RETRY);
  }
}

addEventListener('beforeunload', event => {
  if ([...drains.values()].some(({ state }) => state === 'running')) event.preventDefault();
});
