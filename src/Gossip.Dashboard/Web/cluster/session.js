import { post } from './api.js';
import { save } from './settings.js';

/** Why the last login link did not work, if it did not. */
export let loginError = '';

/**
 * Trades the one-time code in a `#login=CODE` link for a token. A bad code leaves the current token in place.
 * @returns {Promise<boolean>} Whether the address had a code.
 */
export async function signIn() {
  const code = location.hash.match(/^#login=(.*)/)?.[1];
  if (code === undefined) return false;
  location.replace('#/');
  try {
    const response = await post('login', { code });
    save('token', (await response.json()).token);
    loginError = '';
  } catch (error) {
    loginError = error.message;
  }
  return true;
}
