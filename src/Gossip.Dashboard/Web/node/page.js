import { escapeKey, post } from '../cluster/api.js';
import { cluster, podsOn } from '../cluster/store.js';
import { NodeGroups } from '../host/placement.js';
import { FailingHosts, isAboutFailingHosts } from '../jobs/failing-hosts.js';
import { PodTable } from '../pod/table.js';
import { ActionButton } from '../ui/actions.js';
import { Events } from '../ui/events.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { CpuMeter, MemoryMeter } from '../ui/meter.js';
import { Card, Empty, Facts, Forbidden, Heading, labels, Missing, Notice, Outdated, podCount, tags } from '../ui/parts.js';
import { Badge, isDown, nodeState } from '../ui/status.js';
import { UsageCharts } from '../ui/usage.js';
import { DemoButton } from './demo-button.js';
import { askToDrain, drainPath, DrainProgress } from './drain-view.js';

const parent = ['Nodes', 'nodes'];
const DRAIN_POLL = 1_000;

export function NodePage({ id: name }) {
  const path = `nodes/${escapeKey(name)}`;
  const { data: node, error } = useResource(path);
  const { data: last, refresh } = useResource(drainPath(name), DRAIN_POLL);
  if (!node) return html`<${Missing} title=${name} parent=${parent} error=${error} />`;
  const drain = last?.isOutdated ? null : last?.drain;
  const isDraining = drain?.state === 'Running';
  const pods = podsOn(name);
  const usage = cluster.usage.get(name);
  const [verb, done] = node.cordoned ? ['Uncordon', `${name} takes new pods again.`] : ['Cordon', `${name} takes no new pods.`];
  return html`
    <${Heading} title=${name} parent=${parent}
      badges=${html`<${Badge} state=${nodeState(node)} />${node.voter && html`<span class="tag">voter</span>`}`}>
      <${DemoButton} node=${node} />
      ${node.can.cordon && !isDraining && html`
        <${ActionButton} run=${() => post(`${path}/${verb.toLowerCase()}`)} done=${done}>${verb}<//>`}
      ${node.can.drain && !isDraining && html`<button onClick=${() => askToDrain(node, refresh)}>Drain</button>`}
    <//>
    <${Outdated} error=${error} />
    ${node.conditions.filter(condition => !isAboutFailingHosts(condition)).map(condition => html`<${Notice}>${condition}<//>`)}
    <${FailingHosts} host=${name} />
    <div class="columns">
      <div class="stack">
        ${drain && html`<${DrainProgress} name=${name} drain=${drain} changed=${refresh} mayStop=${node.can.cordon} />`}
        ${!isDown(node) && html`
          <div class="card totals"><${CpuMeter} node=${node} usage=${usage} /><${MemoryMeter} node=${node} usage=${usage} /></div>
          <${UsageCharts} path=${path} unit="of the whole machine" />`}
        <${Card} title="Pods" aside=${podCount(pods.length)}>
          ${pods.length ? html`<${PodTable} rows=${pods} without=${['Node']} />`
            : node.pods ? html`<${Empty}>No pods run here.<//>` : html`<${Forbidden} what="all its pods" />`}
        <//>
        <${NodeGroups} name=${name} />
        <${Events} events=${node.events} of=${name} />
      </div>
      <div class="stack">
        <${Card} title="Details">
          <${Facts} facts=${{
            Address: node.address, Version: node.version, Runtimes: node.runtimes.join(', '),
            Taints: tags(node.taints), Labels: labels(node.labels),
          }} />
        <//>
        <${Conditions} conditions=${node.details} />
      </div>
    </div>`;
}

const Conditions = ({ conditions }) => html`
  <${Card} title="Conditions">
    <ul class="entries">
      ${conditions.map(({ type, status, message }) => html`
        <li><strong>${type}</strong><span>${status}</span>${message && html`<p class="message">${message}</p>`}</li>`)}
    </ul>
  <//>`;
