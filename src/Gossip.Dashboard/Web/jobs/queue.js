import { escapeKey, post } from '../cluster/api.js';
import { confirm } from '../ui/actions.js';
import { DataTable } from '../ui/data-table.js';
import { FilterBar } from '../ui/filter.js';
import { capitalize, number } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html, useRef } from '../ui/html.js';
import { Card, Empty, Heading, Missing, nodeLink, Notice, Outdated, time } from '../ui/parts.js';
import { href, route } from '../ui/route.js';
import { toast } from '../ui/toasts.js';
import { ActivityCharts } from './activity.js';
import {
  CursorPager, errorText, hostApps, jobActions, jobLink, PauseButton, POLL, progressBar, stateBadge, useSearch, withQuery,
} from './parts.js';

const states = {
  ready: 'A ready job waits for a free handler, a limit, or the end of a pause.',
  delayed: 'A delayed job waits for its time, or for its next attempt.',
  blocked: 'A blocked job waits for an earlier one with its key, or for those that it runs after.',
  running: 'A job appears here while a host runs it.',
  succeeded: 'Finished jobs are kept for the retention time of the queue.',
  failed: 'A job appears here when it has used up its attempts.',
  cancelled: 'Cancelled and deleted jobs are kept for the retention time of the queue.',
};

const byInterest = ['failed', 'running', 'ready', 'delayed', 'blocked', 'succeeded'];

export function QueuePage({ id: name }) {
  const path = `queues/${escapeKey(name)}`;
  const { data: queue, error, refresh } = useResource(path, POLL);
  // Chosen once, so that the tab does not change under the pointer.
  const first = useRef();
  if (!queue && !error) return html`<${Missing} title=${name} parent=${hostApps} />`;
  first.current ??= byInterest.find(state => queue?.counts[state] !== 0) ?? 'ready';
  const { state: chosen, q } = route().query;
  const state = Object.hasOwn(states, chosen) ? chosen : first.current;
  return html`
    <${Heading} title=${name} parent=${hostApps} context="Queue" badges=${queue?.paused && stateBadge('paused')}>
      <${FilterBar} namespaced=${false} label="Search id, key or error" />
      ${queue && html`<${PauseButton} name=${name} ...${queue} send=${verb => post(`${path}/${verb}`).finally(refresh)} />`}
    <//>
    ${queue ? html`<${Outdated} error=${error} />` : error.status !== 403 && html`<${Notice}>${capitalize(error.message)}<//>`}
    ${queue?.paused && html`<${Notice}>No job starts until the queue is resumed. Running jobs finish, and new ones are accepted.<//>`}
    ${queue?.waitReason && !queue.paused && html`<${Notice}>Ready jobs wait: ${queue.waitReason}.<//>`}
    ${queue && html`<${ActivityCharts} ...${queue} />`}
    <nav class="tabs states" aria-label="States">
      ${Object.keys(states).map(one => html`
        <a href=${href(`host/queues/${name}`, { state: one, q })} aria-current=${one === state ? 'page' : null}>
          ${capitalize(one)} ${queue && html`
            <b class=${one === 'failed' && queue.counts.failed ? 'error' : ''}>${number(queue.counts[one])}</b>`}
        </a>`)}
    </nav>
    <${Jobs} queue=${name} state=${state} onChange=${refresh} basic=${state === 'failed' && !queue && error.status === 503} />`;
}

/** Hosts of release 0.2.0 have only the `basic` list of dead letters, without a search or a page for each. */
function Jobs({ queue, state, onChange, basic }) {
  const search = useSearch();
  const { cursor } = route().query;
  const path = `queues/${escapeKey(queue)}/`
    + (basic ? withQuery('failed', { after: cursor }) : withQuery(`jobs/${state}`, { search, cursor }));
  const { data, error, refresh } = useResource(path, search ? 5 * POLL : POLL);
  if (!data) return error ? html`<${Card}><${Empty} title="Cannot list the jobs">${error.message}<//><${CursorPager} /><//>` : html`
    <p class="loading">Loading…</p>`;
  const columns = {
    'Job': job => basic ? html`<code>${job.id}</code>` : jobLink(queue, job.id),
    'Key': job => job.key,
    'Priority': job => job.priority || '',
    'Host': job => nodeLink(job.host),
    'Progress': job => state === 'running' && progressBar(job.progress),
    'Error': job => basic ? errorText(job.error)
      : state !== 'succeeded' && job.error && html`<p class="failure error brief" title=${job.error}>${job.error}</p>`,
    'Payload': job => job.payload && html`<details><summary>Show</summary><pre>${job.payload}</pre></details>`,
    'Failures': job => job.failures || '',
    'Enqueued': job => time(job.enqueuedAt),
    'Due': job => state === 'delayed' && time(job.dueAt),
    'Ended': job => time(job.endedAt ?? job.at),
    '': job => jobActions(queue, { id: job.id, state }, data.can, () => [refresh(), onChange()]),
  };
  return html`
    <${Outdated} error=${error} />
    ${data.exact && !data.items.some(job => job.id === data.exact.id) && html`
      <${Notice} tone="good">A job has exactly this id: ${jobLink(queue, data.exact.id)} ${stateBadge(data.exact.state)}<//>`}
    ${state === 'failed' && !basic && data.items.length > 0 && html`
      <${BulkActions} queue=${queue} search=${search} can=${data.can} refresh=${() => [refresh(), onChange()]} />`}
    <${Card} name="jobs">
      ${data.items.length ? html`<${DataTable} label="Jobs" rows=${data.items} keyOf=${job => job.id} columns=${columns} />`
        : data.next ? html`<${Empty} title="Nothing found so far">The next page searches further.<//>`
        : search ? html`<${Empty} title="No ${state} job matches">Each state is searched by itself.<//>`
        : html`<${Empty} title="No ${state} jobs">${states[state]}<//>`}
      <${CursorPager} next=${data.next} state=${state} />
    <//>`;
}

/** They act on all pages of the search. */
function BulkActions({ queue, search, can, refresh }) {
  const ask = (verb, past) => confirm({
    title: `${verb} all ${search ? 'matching ' : ''}failed jobs?`,
    body: html`
      <p>This affects every failed job of <code>${queue}</code>${search && html` that matches <code>${search}</code>`}.</p>
      ${verb === 'Delete' && html`<p>Their payloads are deleted, so they cannot be retried.</p>`}`,
    verb: `${verb} jobs`,
    danger: verb === 'Delete',
    run: async () => {
      const path = withQuery(`queues/${escapeKey(queue)}/failed/${verb.toLowerCase()}`, { search });
      const response = await post(path, {}, null).finally(refresh); // Without a timeout, because there may be millions.
      toast('good', `${past} jobs: ${number((await response.json()).changed)}.`);
    },
  });
  return (can.retry || can.delete) && html`
    <p class="buttons bulk">
      ${can.retry && html`<button class="small" onClick=${() => ask('Retry', 'Retried')}>Retry all</button>`}
      ${can.delete && html`<button class="small" onClick=${() => ask('Delete', 'Deleted')}>Delete all</button>`}
    </p>`;
}
