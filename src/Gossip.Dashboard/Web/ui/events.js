import { nameOf } from './format.js';
import { html } from './html.js';
import { Card, Empty, Forbidden, time } from './parts.js';

/** @param {{events: ?import('../cluster/types.js').ClusterEvent[], of: string}} props `of` is the name of the page's own object. */
export const Events = ({ events, of }) => html`
  <${Card} title="Events">
    ${!events ? html`<${Forbidden} what="events" />` : !events.length ? html`<${Empty}>No recent events.<//>` : html`
      <ol class="events">
        ${events.map(event => html`
          <li class=${event.type === 'Warning' ? 'warn' : 'quiet'}>
            <p>
              <strong>${event.reason}</strong>
              ${event.type === 'Warning' && html`<span class="unseen"> (warning)</span>`}
              ${nameOf(event.about) !== of && html`<span class="muted"> ${nameOf(event.about)}</span>`}
              ${event.count > 1 && html`<span class="muted"> ×${event.count}</span>`}
            </p>
            ${time(event.last)}
            <p class="message">${event.message}</p>
          </li>`)}
      </ol>`}
  <//>`;
