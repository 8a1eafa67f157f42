import { escapeKey, post } from '../cluster/api.js';
import { connection } from '../cluster/stream.js';
import { ActionButton } from '../ui/actions.js';
import { html } from '../ui/html.js';
import { Icon } from '../ui/icon.js';

/** Kills a node of the demo, or starts it again. It does not ask first: that is what the demo is for. */
export function DemoButton({ node }) {
  if (!connection.demo) return null;
  const [verb, icon, done] = node.state === 'alive' ? ['Kill', 'power', 'Killed'] : ['Start', 'play', 'Started'];
  return html`
    <${ActionButton} class="small demo ${icon}" aria-label="${verb} ${node.name}" done="${done} ${node.name}."
      run=${() => post(`demo/nodes/${escapeKey(node.name)}/${verb.toLowerCase()}`)}>
      <${Icon} name=${icon} />${verb}
    <//>`;
}
