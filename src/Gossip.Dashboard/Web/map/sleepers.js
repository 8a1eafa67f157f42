import { ArrowKeys } from '../ui/arrow-keys.js';
import { namespaceOf, number } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Card, workloadLink } from '../ui/parts.js';
import { href } from '../ui/route.js';

const MAX_SLEEPERS = 40;

/** A workload that is asleep has no pod on any node, and would otherwise vanish from the map. */
export function Sleepers({ workloads, filter }) {
  const asleep = workloads.rows.filter(({ key, state }) => state === 'asleep' && filter.has(key) && filter.matches(`${key} ${state}`));
  const more = asleep.length - MAX_SLEEPERS;
  return asleep.length > 0 && html`
    <${Card} title="Asleep" name="sleepers"
      aside=${more > 0 && html`<a href=${href('workloads', { ns: filter.namespace, q: 'asleep' })}>${number(more)} more</a>`}>
      <${ArrowKeys} label="Sleeping workloads">
        <ul>
          ${asleep.slice(0, MAX_SLEEPERS).map(({ key }) => html`
            <li key=${key} data-row title=${key}>
              ${workloadLink(key)} <span class="muted">${namespaceOf(key) !== 'default' && namespaceOf(key)}</span>
            </li>`)}
        </ul>
      <//>
    <//>`;
}
