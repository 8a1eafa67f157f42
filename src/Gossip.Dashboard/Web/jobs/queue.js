import { escapeKey, post } from '../cluster/api.js';
import { confirm } from '../ui/actions.js';
import { FilterBar } from '../ui/filter.js';
import { number } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html, useRef } from '../ui/html.js';
import { Heading, Incomplete, Missing, Notice, Outdated } from '../ui/parts.js';
import { route } from '../ui/route.js';
import { toast } from '../ui/toasts.js';
import { ActivityCharts } from './activity.js';
import { FailingHosts } from './failing-hosts.js';
import { ExactMatch, isListable, jobColumns, JobTable, NoJobList, StateTabs } from './list.js';
import { hostApps, jobActions, PauseButton, POLL, stateBadge, useSearch, withQuery } from './parts.js';

const byInterest = ['failed', 'running', 'ready', 'delayed', 'blocked', 'succeeded'];

export function QueuePage({ id: name }) {
  const path = `queues/${escapeKey(name)}`;
  const { data: queue, error, refresh } = useResource(path, POLL);
  // Chosen once, so that the tab does not change under the pointer.
  const first = useRef();
  // A role may list a queue's jobs without its counts.
  if (!queue && error?.status !== 403) return html`<${Missing} title=${name} parent=${hostApps} error=${error} />`;
  first.current ??= byInterest.find(state => queue?.counts[state] !== 0) ?? 'ready';
  const { state: chosen } = route().query;
  const state = isListable(chosen) ? chosen : first.current;
  return html`
    <${Heading} title=${name} parent=${hostApps} context="Queue" badges=${queue?.paused && stateBadge('paused')}>
      <${FilterBar} namespaced=${false} label="Name, id, key or error" />
      ${queue && html`<${PauseButton} name=${name} ...${queue} send=${verb => post(`${path}/${verb}`).finally(refresh)} />`}
    <//>
    ${queue && html`<${Outdated} error=${error} /><${Incomplete} what="jobs" gap=${queue.gap} />`}
    ${queue?.paused && html`<${Notice}>No job starts until the queue is resumed. Running jobs finish, and new ones are accepted.<//>`}
    ${queue?.waitReason && !queue.paused && html`<${Notice}>Ready jobs wait: ${queue.waitReason}.<//>`}
    <${FailingHosts} queue=${name} />
    ${queue && html`<${ActivityCharts} ...${queue} />`}
    <${StateTabs} state=${state} counts=${queue?.counts} gap=${queue?.gap} />
    <${Jobs} queue=${name} state=${state} onChange=${refresh} />`;
}

function Jobs({ queue, state, onChange }) {
  const search = useSearch();
  const { cursor } = route().query;
  const path = withQuery(`queues/${escapeKey(queue)}/jobs/${state}`, { search, cursor });
  const { data, error, refresh } = useResource(path, search ? 5 * POLL : POLL);
  if (!data) return html`<${NoJobList} error=${error} />`;
  const columns = jobColumns(state, job => jobActions(queue, job, data.can, () => [refresh(), onChange()]));
  return html`
    <${Outdated} error=${error} />
    ${data.exact && !data.items.some(job => job.id === data.exact.id) && html`<${ExactMatch} job=${{ ...data.exact, queue }} />`}
    ${state === 'failed' && data.items.length > 0 && html`
      <${BulkActions} queue=${queue} search=${search} can=${data.can} refresh=${() => [refresh(), onChange()]} />`}
    <${JobTable} page=${data} state=${state} search=${search} columns=${{ ...columns, Queue: () => null }} />`;
}

/** They act on all pages of the search. */
function BulkActions({ queue, search, can, refresh }) {
  const ask = (verb, past) => confirm({
    title: `${verb} all ${search ? 'matching ' : ''}failed jobs?`,
    body: html`
      <p>This affects every failed job of <code>${queue}</code>${search && html` that matches <code>${search}</code>`}.</p>
      ${verb === 'Delete' && html`<p>They cannot run again, unless the queue keeps payloads.</p>`}`,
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
