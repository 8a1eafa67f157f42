// The one connection that feeds every page. It reconnects by itself, and is closed while the tab is hidden, because a browser allows
// only six connections to an origin.

import { ApiError, get, readText, request } from './api.js';
import { signIn } from './session.js';
import { Signal, sleep } from './signal.js';
import { apply } from './store.js';

// The node sends a frame every 2 s. After three missed frames the data is stale, and after eight the connection is given up.
const STALE_AFTER = 6_000;
const DEAD_AFTER = 16_000;
const LOGIN_CHECK = 3_000;
const MIN_RETRY = 250;
const MAX_RETRY = 8_000;

export const connection = {
  /** @type {'connecting'|'live'|'stale'|'denied'} */
  state: 'connecting',
  error: '',
  /** When the last frame came, by the browser's clock. */
  lastFrame: 0,
  /** Whether this is `gossip demo --ui`, where nodes can be killed. */
  demo: false,
};

export const connectionChanged = new Signal();

let running = new AbortController();

/** Connects now, in place of any current connection or wait. */
export async function connect() {
  running.abort();
  const { signal } = running = new AbortController();
  if (connection.state === 'live') set({ state: 'connecting' });
  let retry = MIN_RETRY;
  while (!signal.aborted && !document.hidden) {
    const started = Date.now();
    const error = await follow(signal).catch(error => error);
    if (signal.aborted) return;
    set({ state: isDenial(error) ? 'denied' : 'stale', error: error.message });
    if (connection.lastFrame > started + MAX_RETRY) retry = MIN_RETRY;
    await sleep(retry * (1 + Math.random() / 2), signal);
    retry = Math.min(2 * retry, MAX_RETRY);
  }
}

document.addEventListener('visibilitychange', connect);
addEventListener('online', connect);

function set(fields) {
  Object.assign(connection, fields);
  connectionChanged.emit();
}

/** Applies frames until the stream fails. It always throws. */
async function follow(abort) {
  const attempt = new AbortController();
  const signal = AbortSignal.any([abort, attempt.signal]);
  let timers = [];
  const watch = () => {
    timers.forEach(clearTimeout);
    timers = [
      setTimeout(() => set({ state: 'stale', error: 'The node is not responding.' }), STALE_AFTER),
      setTimeout(() => attempt.abort(), DEAD_AFTER),
    ];
  };
  try {
    watch();
    await signIn();
    const [session, response] = await Promise.all([get('session', signal), request('stream', { signal })]);
    connection.demo = session.demo;
    // An address that names a page, the map included, is kept.
    if (!location.hash) location.replace(`#/${session.home ?? ''}`);
    let partial = '';
    const reading = readText(response, text => {
      watch();
      const lines = text.split('\n');
      lines[0] = partial + lines[0];
      partial = lines.pop();
      lines.filter(Boolean).forEach(receive);
    });
    // Only a host app has a sign-out.
    await (session.home === 'host' ? Promise.race([reading, watchLogin(signal)]) : reading);
    throw new ApiError(0, 'The node closed the connection.');
  } finally {
    timers.forEach(clearTimeout);
    attempt.abort();
  }
}

/** Throws unless the login is confirmed. A sign-out may only delete the browser's cookie, which the open stream cannot notice. */
async function watchLogin(signal) {
  while (!signal.aborted) {
    await sleep(LOGIN_CHECK, signal);
    await get('session', signal);
  }
}

function isDenial(error) {
  return error.status === 401 || error.status === 403;
}

function receive(line) {
  apply(JSON.parse(line));
  connection.lastFrame = Date.now();
  if (connection.state !== 'live') set({ state: 'live', error: '' });
}
