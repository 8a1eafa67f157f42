import { escapeKey, post } from '../cluster/api.js';
import { sleep } from '../cluster/signal.js';
import { cluster } from '../cluster/store.js';

// The node responds to an eviction when the pod has ended, which may take a minute.
const TIMEOUT = 75_000;
const LOOK = 1_000;

/** Resolves when the node responds, or else once the pod is seen to leave, which frees one of the browser's few connections. */
export async function evict(key) {
  const before = cluster.pods.get(key);
  const settled = new AbortController();
  async function seenLeaving() {
    while (!settled.signal.aborted) {
      await sleep(LOOK, settled.signal);
      const pod = cluster.pods.get(key);
      if (before && (pod?.node !== before.node || pod.state === 'terminating')) return;
    }
  }
  const signal = AbortSignal.any([settled.signal, AbortSignal.timeout(TIMEOUT)]);
  return Promise.race([post(`pods/${escapeKey(key)}/evict`, {}, signal), seenLeaving()]).finally(() => settled.abort());
}
