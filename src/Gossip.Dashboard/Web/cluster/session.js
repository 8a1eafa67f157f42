import { post } from './api.js';
import { save } from './settings.js';

/** Why the last login link did not work, if it did not. */
export let loginError = '';

let code;
let attempt;

/**
 * Takes the one-time code of a `#login=CODE` link out of the address.
 * @returns {boolean} Whether the address had a code.
 */
export function takeLoginCode() {
  const found = location.hash.match(/^#login=(.*)/)?.[1];
  if (found === undefined) return false;
  code = found;
  location.replace('#');
  return true;
}

/** Trades the code for a token, if there is one. A bad code leaves the current token in place. */
export function signIn() {
  if (code !== undefined) attempt ??= redeem(code).finally(() => attempt = undefined);
  return attempt;
}

async function redeem(offered) {
  try {
    const response = await post('login', { code: offered });
    save('token', (await response.json()).token);
    loginError = '';
  } catch (error) {
    // Chromium aborts requests when any address of the machine changes, as when a pod starts. The code is kept for the next attempt.
    if (!error.status) throw error;
    loginError = error.message;
  }
  if (code === offered) code = undefined;
}
