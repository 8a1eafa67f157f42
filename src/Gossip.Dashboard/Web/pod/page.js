import { escapeKey } from '../cluster/api.js';
import { podInSlot } from '../cluster/store.js';
import { confirm } from '../ui/actions.js';
import { Events } from '../ui/events.js';
import { bytes, capitalize, cores, count, kindOf, nameOf } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html, useRef } from '../ui/html.js';
import {
  Card, Empty, Facts, Forbidden, Heading, labels, Missing, nodeLink, Notice, Outdated, podLink, time, workloadLink,
} from '../ui/parts.js';
import { href, route } from '../ui/route.js';
import { Badge, PodBadge } from '../ui/status.js';
import { UsageCharts } from '../ui/usage.js';
import { forLogs, useContainer } from './container-choice.js';
import { evict } from './evict.js';
import { Logs } from './logs.js';
import { NotRunning, Terminal } from './terminal.js';
import { Why } from './why.js';

const parent = ['Pods', 'pods'];

export function PodPage({ id, tab }) {
  const { data, error } = useResource(`pods/${escapeKey(id)}`);
  // The last lines of a pod's log are most wanted just after it is gone.
  const last = useRef();
  const gone = error?.status === 404;
  const pod = last.current = data ?? (gone ? last.current : undefined);
  if (!pod) return html`<${Missing} title=${nameOf(id)} parent=${parent} error=${error} />${gone && html`<${Replacement} id=${id} />`}`;
  const { container } = route().query;
  const link = (name, title) => html`
    <a href=${href(`pods/${id}${name && `/${name}`}`, { container })} aria-current=${name === (tab ?? '') ? 'page' : null}>
      ${title}
    </a>`;
  return html`
    <${Heading} title=${pod.name} parent=${parent} context=${pod.namespace}
      badges=${gone ? html`<${Badge} state="deleted" />` : html`<${PodBadge} pod=${pod} />`}>
      ${pod.can.evict && pod.node && !gone && !['succeeded', 'failed', 'terminating'].includes(pod.state) &&
        html`<button onClick=${() => askToEvict(pod)}>Evict</button>`}
    <//>
    ${gone ? html`<${Notice}>This pod no longer exists. This is how it last looked.<//>` : html`<${Outdated} error=${error} />`}
    ${(gone || pod.state === 'terminating') && html`<${Replacement} id=${id} slot=${pod.slot} />`}
    <nav class="tabs" aria-label="Pod">
      ${link('', 'Overview')}${pod.can.log && link('logs', 'Logs')}${pod.can.exec && link('terminal', 'Terminal')}
    </nav>
    ${!tab && html`<${Overview} pod=${pod} />`}
    ${tab === 'logs' && (pod.can.log ? html`<${Logs} pod=${pod} />` : html`<${Card}><${NoLogs} pod=${pod} /><//>`)}
    ${pod.can.exec
      ? html`<${Terminal} pod=${pod} shown=${tab === 'terminal'} />`
      : tab === 'terminal' && html`<${Card}><${NoTerminal} pod=${pod} /><//>`}`;
}

const inHostApp = pod => pod.runtime === 'in-process';

const NoLogs = ({ pod }) => inHostApp(pod)
  ? html`<${Empty} title="No logs">This pod runs inside a host app, and writes to that app's log.<//>`
  : html`<${Forbidden} what="its logs" />`;

function NoTerminal({ pod }) {
  const container = useContainer(pod, forLogs);
  return html`
    <${Empty} title="No terminal">
      ${inHostApp(pod) ? 'This pod runs inside a host app, and has no process of its own.'
        : container.state !== 'running' ? html`<${NotRunning} pod=${pod} container=${container} />`
        : html`It needs a role that allows <code>pods/exec</code>.`}
    <//>`;
}

/** A slot's first pod has the slot's name. */
function Replacement({ id, slot = id }) {
  const next = podInSlot(slot);
  return next && next.key !== id && html`
    <${Notice} tone="good">Its replacement is ${podLink(next.key)}${next.node && html` on ${nodeLink(next.node)}`}.<//>`;
}

const askToEvict = pod => confirm({
  title: `Evict ${pod.name}?`,
  body: html`<p>It stops, if its disruption budget allows that, and a new auction places it again.</p>`,
  verb: 'Evict',
  danger: true,
  done: `Evicted ${pod.name}.`,
  run: () => evict(pod.key),
});

const requests = ({ cpu, memory }) =>
  [cpu && `${cores(cpu)} CPU`, memory && `${bytes(memory)} memory`].filter(Boolean).join(', ') || 'None';

function hostAppFacts({ ofKind, workload }) {
  if (!ofKind) return {};
  const [name, id] = ofKind;
  return kindOf(workload) === 'Pod' ? { Kind: name, Id: id || 'None: warm, and not claimed' } : { Instance: name, Key: id };
}

const Overview = ({ pod }) => html`
  <div class="columns">
    <div class="stack">
      ${pod.node && pod.message && pod.state !== 'ready' && html`
        <${Notice} tone=${pod.state.startsWith('fail') ? 'bad' : 'warn'}>${capitalize(pod.message)}<//>`}
      ${pod.node && !inHostApp(pod) && !['succeeded', 'failed'].includes(pod.state) && html`
        <${UsageCharts} path="pods/${escapeKey(pod.key)}" />`}
      <${Why} pod=${pod} />
      <${Events} events=${pod.events} of=${pod.name} />
    </div>
    <div class="stack">
      <${Card} title="Details">
        <${Facts} facts=${{
          Workload: kindOf(pod.workload) !== 'Pod' && workloadLink(pod.workload),
          ...hostAppFacts(pod),
          Node: nodeLink(pod.node), Address: pod.ip, Runtime: pod.runtime,
          Requests: requests(pod.requests),
          Priority: pod.priority || '', Created: time(pod.createdAt), Started: time(pod.startedAt), Labels: labels(pod.labels),
        }} />
      <//>
      <${Card} title="Containers">
        <ul class="entries">${pod.containers.map(container => html`<${Container} key=${container.name} ...${container} />`)}</ul>
      <//>
    </div>
  </div>`;

function Container({ name, role, image, state, ready, restarts, reason, message, exitCode }) {
  const ended = state === 'terminated';
  const tone = ready ? 'good' : exitCode && state !== 'running' ? 'bad' : ended ? 'quiet' : 'warn';
  const text = state === 'running' ? (ready ? 'Ready' : 'Not ready') : state !== 'unknown' && reason;
  const notes = [restarts && count(restarts, 'restart'), exitCode !== undefined && `exit code ${exitCode}`, message].filter(Boolean);
  return html`
    <li>
      <strong>${name}${role !== 'main' && html`<span class="tag">${role}</span>`}</strong>
      <${Badge} state=${state} tone=${tone} text=${text} />
      ${image && html`<p class="message"><code>${image}</code></p>`}
      ${notes.length > 0 && html`<p class="message">${notes.join(' · ')}</p>`}
    </li>`;
}
