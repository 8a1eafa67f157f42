// Buttons that change the cluster. `run` returns the server's response, and `done` is the message for a success.

import { Signal } from '../cluster/signal.js';
import { useSignal } from './hooks.js';
import { html, useLayoutEffect, useRef, useState } from './html.js';
import { Notice } from './parts.js';
import { navigated } from './route.js';
import { toast } from './toasts.js';

function report(response, done) {
  const warning = response?.headers.get('Warning');
  if (warning) toast('warn', `${done} ${warning.replace(/299 - "((?:[^"\\]|\\.)*)"/g, (_, text) => text.replace(/\\(.)/g, '$1'))}`);
  else if (done) toast('good', done);
}

/** Runs an action at once. It is not `disabled` while it runs, because that would take the keyboard's focus away. */
export function ActionButton({ run, done, children, ...attributes }) {
  const [busy, setBusy] = useState(false);
  async function click() {
    if (busy) return;
    setBusy(true);
    await run().then(response => report(response, done), error => toast('bad', error.message));
    setBusy(false);
  }
  return html`<button ...${attributes} aria-disabled=${busy} onClick=${click}>${children}</button>`;
}

const changed = new Signal();
let current = null;

/**
 * Asks before it runs an action. A failure is shown in the dialog, which stays open.
 * @param {?{title: string, body: any, verb: string, dismiss?: string, danger?: boolean, done?: string,
 *   run: (form: FormData) => any}} question
 */
export function confirm(question) {
  current = question;
  changed.emit();
}

navigated.listen(() => current && confirm(null));

export function Confirmation() {
  useSignal(changed);
  return current && html`<${Dialog} key=${current} question=${current} />`;
}

function Dialog({ question }) {
  const { title, body, verb, dismiss = 'Cancel', danger, done, run } = question;
  const dialog = useRef();
  const [{ busy, error }, setProgress] = useState({});
  useLayoutEffect(() => {
    dialog.current.showModal();
    dialog.current.querySelector('input[type=number]')?.select();
  }, []);
  async function submit(event) {
    event.preventDefault();
    if (busy) return;
    setProgress({ busy: true });
    try {
      report(await run(new FormData(event.target)), done);
      dialog.current?.close();
    } catch (error) {
      if (dialog.current) setProgress({ error });
      else toast('bad', error.message);
    }
  }
  return html`
    <dialog ref=${dialog} aria-labelledby="dialog-title" onClose=${() => current === question && confirm(null)}>
      <form onSubmit=${submit}>
        <h2 id="dialog-title">${title}</h2>
        ${body}
        ${error && html`<${Notice} tone="bad">${error.message}<//>`}
        <footer>
          <button type="button" onClick=${() => dialog.current.close()}>${dismiss}</button>
          <button class=${danger ? 'danger' : 'primary'} aria-disabled=${busy}>${verb}</button>
        </footer>
      </form>
    </dialog>`;
}
