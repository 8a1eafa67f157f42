// Where singletons, shards and queues are, and why.

import { escapeKey } from '../cluster/api.js';
import { capitalize, count } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Card, Empty, nodeLink } from '../ui/parts.js';
import { href } from '../ui/route.js';
import { Badge } from '../ui/status.js';

const POLL = 3_000;

const sentence = (...parts) => capitalize(parts.filter(Boolean).join('; '));

function summary({ hosts }, partial) {
  const copies = hosts.filter(host => host.copies > 0).map(host => host.node);
  if (copies.length === 0) return 'Bids';
  return `${partial ? 'New jobs go to' : 'Stored on'} ${copies.length > 2 ? count(copies.length, 'host') : copies.join(', ')}`;
}

/** `partial`: a queue may have jobs on hosts that cannot be reached. */
export const Placement = ({ placement, partial }) => placement && html`
  <details class="placement">
    <summary>${summary(placement, partial)}</summary>
    <ul>
      ${placement.hosts.map(({ node, zone, has, why }) => html`
        <li key=${node}>
          ${nodeLink(node)} ${zone && html`<span class="tag">${zone}</span>`}
          <p class="message">${sentence(has, why)}</p>
        </li>`)}
      ${placement.remarks.map(remark => html`<li class="message">${remark}</li>`)}
    </ul>
  </details>`;

/** The card on a node's page. */
export function NodeGroups({ name }) {
  const { data, error } = useResource(`nodes/${escapeKey(name)}/groups`, POLL);
  const { groups = [], gap = error?.message } = data ?? {};
  if (gap) return html`<${Card} title="Host apps" name="node-groups"><${Empty} title="Unknown">${capitalize(gap)}<//><//>`;
  return groups.length > 0 && html`
    <${Card} title="Host apps" name="node-groups" aside=${groups.length}>
      <ul class="entries">
        ${groups.map(group => html`
          <li key="${group.kind}/${group.name}">
            <a href=${href('host')}>${group.kind}/${group.name}</a>
            ${group.moving ? html`<${Badge} tone="busy" text="Moving" />` : group.why && html`<${Badge} tone="warn" text="Stays" />`}
            <p class="message">${sentence(`this node ${group.has}`, group.why)}</p>
          </li>`)}
      </ul>
    <//>`;
}
