// What host apps coordinate through the cluster. Most of it is not in the stream, so the page polls.

import { escapeKey, post } from '../cluster/api.js';
import { FailingHosts } from '../jobs/failing-hosts.js';
import { JobSchedulesCard, useJobSchedules } from '../jobs/job-schedules.js';
import { queueLink, stateBadge } from '../jobs/parts.js';
import { ActionButton } from '../ui/actions.js';
import { DataTable } from '../ui/data-table.js';
import { FilterBar, NoMatch, useFilter } from '../ui/filter.js';
import { capitalize, count, number, took } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Card, Empty, Forbidden, Heading, joined, Missing, nodeLink, Notice, Outdated, time } from '../ui/parts.js';
import { href } from '../ui/route.js';
import { Badge } from '../ui/status.js';
import { HeldBack, heldBackBadge } from './held-back.js';
import { Placement } from './placement.js';

const POLL = 1_500;
const MAX_NODES = 4;

const nodes = names => names.length > 0 &&
  joined([...names.slice(0, MAX_NODES).map(nodeLink), ...names.length > MAX_NODES ? [`${names.length - MAX_NODES} more`] : []]);

const nobody = text => html`<${Badge} tone="warn" text=${text} />`;

const Name = ({ name }) => html`<strong>${name}</strong>`;

const holders = {
  'Name': Name,
  'Holder': ({ holder }) => holder ? nodeLink(holder) : nobody('None'),
  'Since': ({ since }) => time(since),
  'Fencing token': ({ token }) => token && html`<code>${token}</code>`,
  'Waiting': ({ waiting }) => nodes(waiting),
};

const singletons = { ...holders, Placement };

function lastRun({ last }) {
  if (!last) return html`<span class="muted">Never</span>`;
  return html`
    <div>
      <${Badge} tone=${last.error ? 'bad' : 'good'} text=${last.error ? 'Failed' : 'Succeeded'} /> ${time(last.startedAt)}
      <p class="message">
        on ${nodeLink(last.host)}${last.endedAt && `, took ${took(last.endedAt - last.startedAt)}`}${last.manual && ', on request'}
      </p>
      ${last.error && html`<p class="message error">${last.error}</p>`}
    </div>`;
}

const nextRun = ({ name, next, running, triggered, hosts, paused }) => heldBackBadge(`schedule ${name}`) || html`
  <div>
    ${paused ? stateBadge('paused') : hosts.length ? time(next) : nobody('No host runs it')}
    ${running.map(run => html`<p><${Badge} tone="busy" text="Running on ${run.host}" /></p>`)}
    ${triggered > 0 && html`<p class="message">${count(triggered, 'run')} requested</p>`}
  </div>`;

const schedules = (can, refresh) => ({
  'Name': ({ name }) => html`<a href=${href(`host/schedules/${name}`)}>${name}</a>`,
  'Schedule': ({ spec }) => html`<code>${spec}</code>`,
  'Last run': lastRun,
  'Next run': nextRun,
  '': ({ name }) => can.run && html`
    <${ActionButton} class="small" aria-label="Run now: ${name}" done="Requested a run of ${name}."
      run=${() => post(`schedules/${escapeKey(name)}/run`).finally(refresh)}>Run now<//>`,
});

const counter = field => queue => queue[field] === null ? '?' : number(queue[field]) + (queue.partial ? '+' : '');

const queues = can => ({
  Name: ({ name, paused }) => html`<span>${queueLink(name)} ${paused && stateBadge('paused')}</span>`,
  Waiting: counter('waiting'),
  Delayed: counter('delayed'),
  Running: counter('running'),
  Failed: queue => !queue.failed ? counter('failed')(queue) : can.failed
    ? html`<a class="badge bad" href=${href(`host/queues/${queue.name}`, { state: 'failed' })}>${number(queue.failed)} failed</a>`
    : html`<${Badge} tone="bad" text="${number(queue.failed)} failed" />`,
  Owners: ({ owners }) => owners.length ? nodes(owners) : nobody('None'),
  Handlers: ({ handlers }) => handlers.length ? nodes(handlers) : nobody('None'),
  Placement,
});

const shards = {
  Name: ({ name, exclusive }) => html`<${Name} name=${name} />${exclusive && html`<span class="tag">exclusive</span>`}`,
  Shards: set => number(set.count),
  Owners: ({ owners, unowned }) => html`
    <ul class="shards">
      ${owners.map(({ node, count, shards }) => html`
        <li style=${{ flexGrow: count }} title=${shards}>${nodeLink(node)} <b>${count}</b><p class="message">${shards}</p></li>`)}
      ${unowned && html`<li class="unowned" title=${unowned}>No owner<p class="message">${unowned}</p></li>`}
    </ul>`,
  Placement,
};

const instances = {
  Name,
  Running: set => number(set.running),
  Asleep: set => number(set.asleep),
  Waiting: ({ waiting, reason }) => waiting ? html`<div>${nobody(number(waiting))}<p class="message">${reason}</p></div>` : '0',
};

export function HostPage() {
  const { data: host, error, refresh } = useResource('host', POLL);
  const filter = useFilter();
  const { data: added } = useJobSchedules();
  const hasAdded = added?.items.length > 0 || !!added?.next;
  if (!host) return html`<${Missing} title="Host apps" error=${error} />`;
  const sections = Object.entries({
    schedules: schedules(host.can, refresh), queues: queues(host.can), singletons, locks: holders, shards, instances,
  }).map(([name, columns]) => ({ name, columns, rows: host[name]?.filter(row => filter.matches(row.name)) }));
  const unused = sections.filter(({ rows }) => rows?.length === 0).map(({ name }) => name);
  return html`
    <${Heading} title="Host apps"><${FilterBar} namespaced=${false} /><//>
    <${Outdated} error=${error} />
    <${HeldBack} />
    <${FailingHosts} />
    ${host.warnings.map(warning => html`<${Notice}>${capitalize(warning)}<//>`)}
    <div class="stack">
      ${sections.filter(({ name }) => !unused.includes(name)).map(({ name, columns, rows }) => html`
        <${Card} key=${name} name="host-${name}" title=${capitalize(name)}
          aside=${name === 'queues' && rows && html`<a href=${href('host/jobs')}>All jobs</a>`}>
          ${rows ? html`<${DataTable} label=${name} rows=${rows} columns=${columns} pageKey=${name} />`
            : html`<${Forbidden} what=${name} />`}
        <//>`)}
      ${hasAdded && html`<${JobSchedulesCard} items=${added.items} />`}
      ${unused.length === sections.length && !hasAdded
        ? html`<${Card}>${filter.active ? html`<${NoMatch} />` : html`<${NothingYet} />`}<//>`
        : unused.length > 0 && !filter.active && html`<p class="muted">None at the moment: ${unused.join(', ')}.</p>`}
    </div>`;
}

const NothingYet = () => html`
  <${Empty} title="No schedules, queues, singletons, locks, shards or instances">
    They appear here when a .NET app declares them in <code>AddGossip()</code>.
  <//>`;
