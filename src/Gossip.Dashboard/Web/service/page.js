import { escapeKey } from '../cluster/api.js';
import { DataTable } from '../ui/data-table.js';
import { Events } from '../ui/events.js';
import { capitalize, nameOf, number } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Card, Empty, Facts, Forbidden, Heading, labels, Missing, nodeLink, Notice, Outdated, podLink, tags, time } from '../ui/parts.js';
import { Badge } from '../ui/status.js';

const parent = ['Services', 'services'];

export function ServicePage({ id }) {
  const { data: service, error } = useResource(`services/${escapeKey(id)}`);
  if (!service) return html`<${Missing} title=${nameOf(id)} parent=${parent} error=${error} />`;
  return html`
    <${Heading} title=${service.name} parent=${parent} context=${service.namespace}
      badges=${html`<span class="tag">${service.type}</span>`} />
    <${Outdated} error=${error} />
    ${service.notes.map(note => html`<${Notice} tone=${service.externalName ? 'good' : 'warn'}>${capitalize(note)}<//>`)}
    <div class="columns">
      <div class="stack">
        ${!service.externalName && html`<${Endpoints} ...${service} />`}
        <${Events} events=${service.events} of=${service.name} />
      </div>
      <${Card} title="Details">
        <${Facts} facts=${{
          'Address': service.address, 'Alias of': service.externalName, 'Ports': tags(service.ports), 'Selector': labels(service.selector),
          'Created': time(service.createdAt), 'Labels': labels(service.labels),
        }} />
      <//>
    </div>`;
}

const Endpoints = ({ endpoints, total, ready, notReady }) => html`
  <${Card} title="Endpoints" name="endpoints" aside=${ready !== null && `${number(ready)} in, ${number(notReady)} out`}>
    ${!endpoints ? html`<${Forbidden} what="its endpoints" />` : !endpoints.length ? html`<${Empty}>No endpoints.<//>` : html`
      <${DataTable} label="Endpoints" rows=${endpoints} keyOf=${endpoint => endpoint.pod ?? endpoint.address} columns=${{
        Endpoint: ({ pod, address }) => pod ? podLink(pod) : address,
        Traffic: endpoint => html`<${Badge} tone=${endpoint.in ? 'good' : 'warn'} text=${endpoint.in ? 'In' : 'Out'} />`,
        Why: ({ why }) => capitalize(why),
        Address: ({ address }) => address,
        Node: ({ node }) => nodeLink(node),
      }} />`}
    ${endpoints && total > endpoints.length && html`
      <footer class="muted">These are ${number(endpoints.length)} of ${number(total)}. Those that are out come first.</footer>`}
  <//>`;
