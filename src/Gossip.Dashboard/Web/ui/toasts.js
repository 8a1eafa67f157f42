import { Signal } from '../cluster/signal.js';
import { useSignal } from './hooks.js';
import { html } from './html.js';
import { Icon } from './icon.js';

const SHOWN_FOR = 4_000;
const MAX_TOASTS = 3;

const changed = new Signal();
let toasts = [];

function dismiss(toast) {
  toasts = toasts.filter(other => other !== toast);
  changed.emit();
}

/** Reports the result of an action. Errors and warnings stay until they are dismissed. */
export function toast(tone, text) {
  const added = { tone, text };
  toasts = [...toasts, added].slice(-MAX_TOASTS);
  changed.emit();
  if (tone === 'good') setTimeout(() => dismiss(added), SHOWN_FOR);
}

export function Toasts() {
  useSignal(changed);
  return html`
    <div class="toasts" role="status">
      ${toasts.map(toast => html`
        <div key=${toast} class="toast ${toast.tone}">
          <${Icon} name=${toast.tone} /><span>${toast.text}</span>
          <button class="plain" aria-label="Dismiss" onClick=${() => dismiss(toast)}><${Icon} name="close" /></button>
        </div>`)}
    </div>`;
}
