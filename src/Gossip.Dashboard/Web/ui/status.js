import { capitalize } from './format.js';
import { html } from './html.js';

const tones = {
  ready: 'good', running: 'good',
  pending: 'warn', unready: 'warn', suspect: 'warn', cordoned: 'warn', waiting: 'warn', away: 'warn',
  starting: 'busy', progressing: 'busy',
  failing: 'bad', failed: 'bad', dead: 'bad',
};

/** A state in words, with a colour and a shape for its tone: good, busy, warn, bad or quiet. */
export const Badge = ({ state, tone = tones[state] ?? 'quiet', text }) =>
  html`<span class="badge ${tone}">${text || (state === 'unready' ? 'Not ready' : capitalize(state))}</span>`;

export const PodBadge = ({ pod }) => html`<${Badge} state=${pod.state} text=${pod.state === 'ready' ? '' : pod.reason} />`;

/** The one word that matters most about a node. */
export const nodeState = node => node.state !== 'alive' ? node.state : node.cordoned ? 'cordoned' : node.ready ? 'ready' : 'unready';

export const isDown = node => node.state === 'dead' || node.state === 'left';
