import { escapeKey, post } from '../cluster/api.js';
import { ActionButton } from '../ui/actions.js';
import { DataTable } from '../ui/data-table.js';
import { bytes } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Card, Empty, Heading, Missing, Outdated, time } from '../ui/parts.js';
import { href, route } from '../ui/route.js';

const POLL = 3_000;

const parent = ['Host apps', 'host'];

/** An error's first line, with the rest of it and the payload one click away. */
function failure({ error, payload, payloadBytes }) {
  const [headline, ...rest] = error.split('\n');
  const detail = (title, text) => html`<details><summary>${title}</summary><pre>${text}</pre></details>`;
  return html`
    <div>
      <p class="error">${headline}</p>
      ${rest.length > 0 && detail('Details', rest.join('\n'))}
      ${typeof payload === 'string' && detail(`Payload, ${bytes(payloadBytes)}`, payload)}
    </div>`;
}

export function FailedItemsPage({ id: name }) {
  const { after } = route().query;
  const path = `queues/${escapeKey(name)}`;
  const { data, error, refresh } = useResource(`${path}/failed?${new URLSearchParams(after && { after })}`, POLL);
  const canRetry = useResource('host', 20 * POLL).data?.can.retry;
  if (!data) return html`<${Missing} title=${name} parent=${parent} error=${error} />`;
  return html`
    <${Heading} title=${name} parent=${parent} context="Queue" />
    <${Outdated} error=${error} />
    <${Card} title="Failed items">
      ${data.items.length ? html`
        <${DataTable} label="Failed items" rows=${data.items} keyOf=${item => item.id} columns=${{
          'Item': ({ id }) => html`<code>${id}</code>`,
          'Error': failure,
          'Attempts': item => item.failures,
          'Failed': item => time(item.at),
          '': ({ id }) => canRetry && html`
            <${ActionButton} class="small" aria-label="Retry ${id}" done="The item is back in the queue."
              run=${() => post(`${path}/retry`, { id }).finally(refresh)}>Retry<//>`,
        }} />` : html`<${Empty} title="No failed items">An item appears here when it has used up its attempts.<//>`}
      ${(after || data.next) && html`
        <footer class="pager">
          ${after && html`<a href=${href(`host/queues/${name}`)}>First items</a>`}
          ${data.next && html`<a href=${href(`host/queues/${name}`, { after: data.next })}>Next items</a>`}
        </footer>`}
    <//>`;
}
