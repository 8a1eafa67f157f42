import { cluster } from '../cluster/store.js';
import { PodTable } from '../pod/table.js';
import { DataTable } from '../ui/data-table.js';
import { FilterBar, matchesPod, NoMatch, useFilter } from '../ui/filter.js';
import { kindOf, nameOf, namespaceOf, number } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Bar, CpuMeter, MemoryMeter } from '../ui/meter.js';
import { Card, Empty, Heading, nodeLink, podCount, workloadLink } from '../ui/parts.js';
import { serviceHref } from '../ui/route.js';
import { Badge, isDown, nodeState } from '../ui/status.js';

/** The rows of a table that match the filter. `hint` says how to make the first one. */
function List({ title, table, matches, namespaced, hint, columns, as = DataTable }) {
  const filter = useFilter();
  const rows = filter.active ? table.rows.filter(row => matches(filter, row)) : table.rows;
  return html`
    <${Heading} title=${title} badges=${html`<span class="total">${number(rows.length)}</span>`}>
      <${FilterBar} namespaced=${namespaced} />
    <//>
    <${Card}>
      ${rows.length ? html`<${as} label=${title} rows=${rows} columns=${columns} />`
        : table.size ? html`<${NoMatch} />`
        : html`<${Empty} title="None that you can see">${hint}<//>`}
    <//>`;
}

const applyHint = html`Run something with <code>gossip apply -f FILE</code>, and it appears here.`;

const readiness = ({ ready, desired, key }) => kindOf(key) !== 'CronJob' && html`
  <span class="ratio"><${Bar} value=${ready} max=${desired} tone=${ready < desired ? 'busy' : 'good'} />${ready} of ${desired}</span>`;

export const WorkloadList = () => html`
  <${List} title="Workloads" table=${cluster.workloads} hint=${applyHint}
    matches=${(filter, workload) => filter.has(workload.key) && filter.matches(`${workload.key} ${workload.state}`)}
    columns=${{
      Name: workload => workloadLink(workload.key),
      State: workload => html`<${Badge} state=${workload.state} />`,
      Ready: readiness,
      Kind: workload => kindOf(workload.key),
      Namespace: workload => namespaceOf(workload.key),
    }} />`;

export const PodList = () => html`<${List} title="Pods" table=${cluster.pods} hint=${applyHint} matches=${matchesPod} as=${PodTable} />`;

export const NodeList = () => html`
  <${List} title="Nodes" table=${cluster.nodes} namespaced=${false} hint="Your role does not allow you to list nodes."
    matches=${(filter, node) => filter.matches(`${node.name} ${nodeState(node)} ${node.voter ? 'voter' : ''} ${node.version}`)}
    columns=${{
      Name: node => html`${nodeLink(node.name)}${node.voter && html`<span class="tag">voter</span>`}`,
      State: node => html`<${Badge} state=${nodeState(node)} />`,
      CPU: node => !isDown(node) && html`<${CpuMeter} node=${node} usage=${cluster.usage.get(node.name)} />`,
      Memory: node => !isDown(node) && html`<${MemoryMeter} node=${node} usage=${cluster.usage.get(node.name)} />`,
      Pods: node => podCount(cluster.podsByNode.get(node.name)?.size ?? 0),
      Version: node => node.version,
    }} />`;

const endpoints = ({ type, ready, notReady, asleep }) => type !== 'ExternalName' && ready !== null && html`
  <${Badge} tone=${asleep ? 'quiet' : !ready ? 'bad' : notReady ? 'warn' : 'good'}
    text=${asleep ? 'Asleep' : ready + notReady ? `${ready} of ${ready + notReady} in` : 'None'} />`;

export const ServiceList = () => html`
  <${List} title="Services" table=${cluster.services}
    hint=${html`Give a workload an address with <code>kubectl expose deployment NAME --port 80</code>.`}
    matches=${(filter, { key, type, address, ports }) => filter.has(key) && filter.matches(`${key} ${type} ${address} ${ports}`)}
    columns=${{
      Name: service => html`<a href=${serviceHref(service.key)}>${nameOf(service.key)}</a>`,
      Endpoints: endpoints,
      Type: service => service.type,
      Address: service => service.address,
      Ports: service => service.ports.join(', '),
      Namespace: service => namespaceOf(service.key),
    }} />`;
