import { load } from './settings.js';

// Longer than the node waits for a write or for other nodes.
const TIMEOUT = 30_000;

/** A failed request, with a message for the user. The status is 0 if there was no response. */
export class ApiError extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

export const token = () => load('token') ?? 'none';

/** Escapes each part of a key such as `namespace/name`. */
export const escapeKey = key => key.split('/').map(encodeURIComponent).join('/');

/** @returns {Promise<Response>} A successful response. Any other is thrown as an ApiError. */
export async function request(path, { headers, ...options } = {}) {
  let response;
  try {
    response = await fetch(`api/${path}`, {
      ...options, headers: { ...headers, 'Gossip-Session': token() }, cache: 'no-store', redirect: 'manual',
    });
  } catch (error) {
    throw new ApiError(0, error.name === 'TimeoutError' ? 'The server did not respond in time.' : 'Cannot reach the server.');
  }
  if (response.ok) return response;
  // A host app redirects to its own login page.
  if (response.type === 'opaqueredirect') throw new ApiError(401, 'You are signed out. Reload the page to sign in.');
  const status = await response.json().catch(() => null);
  throw new ApiError(response.status, String(status?.message ?? `The server responded with status ${response.status}.`));
}

export async function get(path, abort) {
  const timeout = AbortSignal.timeout(TIMEOUT);
  return (await request(path, { signal: abort ? AbortSignal.any([abort, timeout]) : timeout })).json();
}

export const post = (path, body = {}, signal = AbortSignal.timeout(TIMEOUT)) => request(path, {
  method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body), signal,
});

/** Calls `receive` with the text of a response as it arrives. */
export async function readText(response, receive) {
  const reader = response.body.getReader();
  const decoder = new TextDecoder();
  while (true) {
    const { done, value } = await reader.read().catch(() => {
      throw new ApiError(0, 'The connection was lost.');
    });
    if (done) return;
    receive(decoder.decode(value, { stream: true }));
  }
}
