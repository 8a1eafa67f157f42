// Schedules that are added at run time. There may be 100,000, so the server searches and pages them.

import { post } from '../cluster/api.js';
import { ActionButton, confirm } from '../ui/actions.js';
import { DataTable } from '../ui/data-table.js';
import { FilterBar, NoMatch } from '../ui/filter.js';
import { capitalize } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Card, Empty, Facts, Heading, Incomplete, Missing, Notice, Outdated, time } from '../ui/parts.js';
import { href, route } from '../ui/route.js';
import {
  CursorPager, errorText, hostApps, jobLink, JsonCard, PauseButton, POLL, queueLink, stateBadge, useSearch, withQuery,
} from './parts.js';

const [title, list] = ['Job schedules', 'host/job-schedules'];
const PREVIEW = 5;

const spec = ({ cron, timeZone }) => html`<code>${cron} in ${timeZone}</code>`;

const columns = {
  'Name': ({ name }) => html`<a href=${href('host/job-schedule', { name })}>${name}</a>`,
  'Schedule': spec,
  'Queue': ({ queue }) => queueLink(queue),
  'Last run': ({ runs: [last] }) =>
    last ? html`<span>${stateBadge(last.state ?? 'enqueued')} ${time(last.at)}</span>` : html`<span class="muted">Never</span>`,
  'Next run': ({ paused, next }) => paused ? stateBadge('paused') : time(next),
  'Error': ({ error }) => errorText(error),
};

const runs = {
  Job: run => jobLink(run.queue, run.id),
  State: run => stateBadge(run.state),
  Due: run => time(run.at),
  Error: run => errorText(run.error),
};

export function useJobSchedules() {
  const search = useSearch();
  return useResource(withQuery('job-schedules', { search, cursor: route().query.cursor }), search ? 5 * POLL : 2 * POLL);
}

/** The newest few, on the page of host apps. */
export const JobSchedulesCard = ({ items }) => html`
  <${Card} title=${title} name="host-job-schedules" aside=${html`<a href=${href(list, { q: route().query.q })}>Show all</a>`}>
    ${items.length ? html`<${DataTable} label=${title} rows=${items.slice(0, PREVIEW)} columns=${columns} />`
      : html`<${Empty}>None of the newest matches.<//>`}
  <//>`;

export function JobScheduleList() {
  const { data, error } = useJobSchedules();
  return html`
    <${Heading} title=${title} parent=${hostApps}><${FilterBar} namespaced=${false} label="Search by name" /><//>
    ${data && html`<${Outdated} error=${error} /><${Incomplete} what="job schedules" gap=${data.gap} />`}
    <${Card}>
      ${!data ? error ? html`<${Empty} title="Cannot list the schedules">${error.message}<//>` : html`<p class="loading">Loading…</p>`
        : data.items.length ? html`<${DataTable} label=${title} rows=${data.items} columns=${columns} />`
        : data.next ? html`<${Empty} title="Nothing found so far">The next page searches further.<//>`
        : data.gap ? html`<${Empty} title="Unknown">The hosts that can be reached have none.<//>`
        : route().query.q ? html`<${NoMatch} />`
        : html`<${Empty} title="No job schedules">An app adds them with <code>IGossipJobs.ScheduleAsync</code>.<//>`}
      <${CursorPager} next=${data?.next} />
    <//>`;
}

export function JobSchedulePage() {
  const { name = '' } = route().query;
  const { data: schedule, error, refresh } = useResource(withQuery('job-schedule', { name }), POLL);
  if (!schedule) return html`<${Missing} title=${name} parent=${[title, list]} error=${error} />`;
  const send = verb => post(withQuery(`job-schedule/${verb}`, { name })).finally(refresh);
  const askToDelete = () => confirm({
    title: `Delete ${name}?`,
    body: html`<p>Only the app can add it again. The jobs that it has enqueued stay.</p>`,
    verb: 'Delete schedule',
    danger: true,
    done: `Deleted ${name}.`,
    run: () => send('delete').then(() => location.replace(href(list))),
  });
  return html`
    <${Heading} title=${name} parent=${[title, list]} badges=${schedule.paused && stateBadge('paused')}>
      ${schedule.can.run && html`<${ActionButton} run=${() => send('run')} done="Enqueued a job in ${schedule.queue}.">Run now<//>`}
      <${PauseButton} ...${schedule} send=${send} />
      ${schedule.can.delete && html`<button onClick=${askToDelete}>Delete</button>`}
    <//>
    <${Outdated} error=${error} />
    ${schedule.error && html`<${Notice} tone="bad">${capitalize(schedule.error)}<//>`}
    <div class="columns">
      <div class="stack">
        <${Card} title="Recent runs" name="runs">
          ${schedule.runs.length ? html`<${DataTable} label="Runs" rows=${schedule.runs} keyOf=${run => run.id} columns=${runs} />`
            : html`<${Empty}>It has not run yet.<//>`}
        <//>
        <${JsonCard} title="Payload" json=${schedule.payload} />
      </div>
      <${Card} title="Details">
        <${Facts} facts=${{
          'Schedule': spec(schedule),
          'Next run': schedule.paused ? 'None while it is paused' : time(schedule.next) || 'None',
          'Queue': queueLink(schedule.queue),
        }} />
      <//>
    </div>`;
}
