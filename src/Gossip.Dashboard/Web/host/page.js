// What host apps coordinate through the cluster. Most of it is not in the stream, so the page polls.

import { escapeKey, post } from '../cluster/api.js';
import { FailingHosts } from '../jobs/failing-hosts.js';
import { JobSchedulesCard, useJobSchedules } from '../jobs/job-schedules.js';
import { queueLink, stateBadge } from '../jobs/parts.js';
import { ActionButton } from '../ui/actions.js';
import { DataTable } from '../ui/data-table.js';
import { FilterBar, NoMatch, useFilter } from '../ui/filter.js';
import { capitalize, count, knownCount, number, took } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Card, Empty, Forbidden, Heading, Incomplete, joined, Missing, nodeLink, Notice, Outdated, time } from '../ui/parts.js';
import { href } from '../ui/route.js';
import { Badge } from '../ui/status.js';
import { HeldBack, heldBackBadge } from './held-back.js';
import { MatchingInstances, useInstances } from './instances.js';
import { Placement } from './placement.js';

const POLL = 1_500;
const MAX_NODES = 4;

const nodes = names => names.length > 0 &&
  joined([...names.slice(0, MAX_NODES).map(nodeLink), ...names.length > MAX_NODES ? [`${names.length - MAX_NODES} more`] : []]);

const nobody = text => html`<${Badge} tone="warn" text=${text} />`;

const Name = ({ name }) => html`<strong>${name}</strong>`;

/** `gap` is why a host's report may be missing. */
const holders = gap => ({
  'Name': Name,
  'Holder': ({ holder }) => holder ? nodeLink(holder) : nobody(gap ? 'Unknown' : 'None'),
  'Since': ({ since }) => time(since),
  'Fencing token': ({ token }) => token && html`<code>${token}</code>`,
  'Waiting': ({ waiting }) => nodes(waiting),
});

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

const nextRun = ({ name, next, running, triggered, hosts, paused }, gap) => heldBackBadge(`schedule ${name}`) || html`
  <div>
    ${paused ? stateBadge('paused') : hosts.length ? time(next) : nobody(gap ? 'Unknown' : 'No host runs it')}
    ${running.map(run => html`<p><${Badge} tone="busy" text="Running on ${run.host}" /></p>`)}
    ${triggered > 0 && html`<p class="message">${count(triggered, 'run')} requested</p>`}
  </div>`;

const schedules = (can, gap, refresh) => ({
  'Name': ({ name }) => html`<a href=${href(`host/schedules/${name}`)}>${name}</a>`,
  'Schedule': ({ spec }) => html`<code>${spec}</code>`,
  'Last run': lastRun,
  'Next run': schedule => nextRun(schedule, gap),
  '': ({ name }) => can.run && html`
    <${ActionButton} class="small" aria-label="Run now: ${name}" done="Requested a run of ${name}."
      run=${() => post(`schedules/${escapeKey(name)}/run`).finally(refresh)}>Run now<//>`,
});

const counter = field => queue => knownCount(queue[field], queue.partial);

const queues = (can, gap) => ({
  Name: ({ name, paused }) => html`<span>${queueLink(name)} ${paused && stateBadge('paused')}</span>`,
  Waiting: counter('waiting'),
  Delayed: counter('delayed'),
  Running: counter('running'),
  Failed: queue => !queue.failed ? counter('failed')(queue) : can.failed
    ? html`<a class="badge bad" href=${href(`host/queues/${queue.name}`, { state: 'failed' })}>${counter('failed')(queue)} failed</a>`
    : html`<${Badge} tone="bad" text="${counter('failed')(queue)} failed" />`,
  Owners: ({ owners }) => owners.length ? nodes(owners) : nobody('None'),
  Handlers: ({ handlers }) => handlers.length ? nodes(handlers) : nobody(gap ? 'Unknown' : 'None'),
  Placement: ({ placement, partial }) => html`<${Placement} placement=${placement} partial=${partial} />`,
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
  Name: ({ name }) => html`<a href=${href('host/instances', { name })}>${name}</a>`,
  Running: set => number(set.running),
  Asleep: set => number(set.asleep),
  Waiting: ({ waiting, reason }) => waiting ? html`<div>${nobody(number(waiting))}<p class="message">${reason}</p></div>` : '0',
};

/** A part that the user's role hides is not missing. */
const failureOf = error => error && error.status !== 403 && error.message.replace(/\.$/, '');

export function HostPage() {
  const { data: host, error, refresh } = useResource('host', POLL);
  const filter = useFilter();
  const { data: added, error: addedError } = useJobSchedules();
  const { data: found, error: foundError } = useInstances(filter.active);
  const hasAdded = added?.items.length > 0 || !!added?.next;
  if (!host) return html`<${Missing} title="Host apps" error=${error} />`;
  const { hosts: gap, queues: queueGap } = host.gaps ?? {};
  const sections = Object.entries({
    schedules: schedules(host.can, gap, refresh), queues: queues(host.can, gap), singletons: { ...holders(gap), Placement },
    locks: holders(gap), shards, instances,
  }).map(([name, columns]) => ({ name, columns, rows: host[name]?.filter(row => filter.matches(row.name)) }));
  const unused = sections.filter(({ rows }) => rows?.length === 0).map(({ name }) => name);
  const hasFound = found?.items.length > 0;
  const isEmpty = unused.length === sections.length && !hasAdded && !hasFound;
  return html`
    <${Heading} title="Host apps"><${FilterBar} namespaced=${false} /><//>
    <${Outdated} error=${error} />
    <${Incomplete} what=${gap ? 'queues, locks and schedules' : 'jobs'} gap=${queueGap} />
    ${!queueGap && html`<${Incomplete} what="job schedules" gap=${failureOf(addedError)} />`}
    <${Incomplete} what="instances" gap=${failureOf(foundError)} />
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
      ${hasFound && html`<${MatchingInstances} ...${found} />`}
      ${isEmpty && filter.active && html`<${Card}><${NoMatch} /><//>`}
      ${!filter.active && unused.length > 0 && (isEmpty && !queueGap
        ? html`<${Card}><${NothingYet} /><//>`
        : html`<p class="muted">${queueGap ? 'None that can be reached' : 'None at the moment'}: ${unused.join(', ')}.</p>`)}
    </div>`;
}

const NothingYet = () => html`
  <${Empty} title="No schedules, queues, singletons, locks, shards or instances">
    They appear here when a .NET app declares them in <code>AddGossip()</code>.
  <//>`;
