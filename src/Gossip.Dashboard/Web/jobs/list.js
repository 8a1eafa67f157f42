// What the lists of one queue's jobs and of all jobs share.

import { DataTable } from '../ui/data-table.js';
import { capitalize, knownCount } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Card, Empty, nodeLink, Notice, time } from '../ui/parts.js';
import { href, route } from '../ui/route.js';
import { CursorPager, jobLink, namedJobLink, progressBar, queueLink, stateBadge } from './parts.js';

export const states = {
  ready: 'A ready job waits for a free handler, a limit, or the end of a pause.',
  delayed: 'A delayed job waits for its time, or for its next attempt.',
  blocked: 'A blocked job waits for an earlier one with its key, or for those that it runs after.',
  running: 'A job appears here while a host runs it.',
  succeeded: 'Finished jobs are kept for the retention time of the queue.',
  failed: 'A job appears here when it has used up its attempts.',
  cancelled: 'Cancelled and deleted jobs are kept for the retention time of the queue.',
};

/** In place of a state: the newest few jobs of each. */
export const ANY = 'any';

export const isListable = state => state === ANY || Object.hasOwn(states, state);

const stateHref = state => href(route().path.join('/'), { state, q: route().query.q });

export const StateTabs = ({ state, counts, gap }) => html`
  <nav class="tabs states" aria-label="States">
    ${Object.keys(states).map(one => html`
      <a href=${stateHref(one)} aria-current=${one === state ? 'page' : null}>
        ${capitalize(one)} ${counts && html`
          <b class=${one === 'failed' && counts.failed ? 'error' : ''}>${knownCount(counts[one], gap)}</b>`}
      </a>`)}
    <a href=${stateHref(ANY)} aria-current=${state === ANY ? 'page' : null}>Any state</a>
  </nav>`;

export const jobColumns = (state, actions) => ({
  'Job': namedJobLink,
  'State': job => state === ANY && stateBadge(job.state),
  'Queue': job => queueLink(job.queue),
  'Key': job => job.key,
  'Priority': job => job.priority || '',
  'Host': job => nodeLink(job.host),
  'Progress': job => job.state === 'running' && progressBar(job.progress),
  'Error': job => job.state !== 'succeeded' && job.error && html`<p class="failure error brief" title=${job.error}>${job.error}</p>`,
  'Payload': job => job.payload && html`<details><summary>Show</summary><pre>${job.payload}</pre></details>`,
  'Failures': job => job.failures || '',
  'Enqueued': job => time(job.enqueuedAt),
  'Due': job => job.state === 'delayed' && time(job.dueAt),
  'Ended': job => time(job.endedAt ?? job.at),
  '': actions,
});

export const NoJobList = ({ error }) => error
  ? html`<${Card}><${Empty} title="Cannot list the jobs">${error.message}<//><${CursorPager} /><//>`
  : html`<p class="loading">Loading…</p>`;

export const ExactMatch = ({ job }) => html`
  <${Notice} tone="good">A job of ${job.queue} has exactly this id: ${jobLink(job.queue, job.id)} ${stateBadge(job.state)}<//>`;

// A job that ran again has the id of its earlier runs.
const keyOf = job => `${job.queue}/${job.id}/${job.enqueuedAt}`;

function NoJobs({ page: { next, more, gap }, state, search }) {
  const kind = state === ANY ? 'job' : `${state} job`;
  if (next) return html`<${Empty} title="Nothing found so far">The next page searches further.<//>`;
  if (more?.length) return html`<${Empty} title="Nothing found so far" />`;
  if (gap) return html`<${Empty} title="Unknown">The hosts that can be reached have no ${search && 'matching '}${kind}.<//>`;
  if (!search) return html`<${Empty} title="No ${kind}s">${states[state]}<//>`;
  return html`<${Empty} title="No ${kind} matches">${state !== ANY && html`<a href=${stateHref(ANY)}>Search all states</a>`}<//>`;
}

/** `page.more` has the states of which a list of any state shows only a part. */
export const JobTable = ({ page, state, search, columns }) => html`
  <${Card} name="jobs">
    ${page.items.length ? html`<${DataTable} label="Jobs" rows=${page.items} keyOf=${keyOf} columns=${columns} />`
      : html`<${NoJobs} page=${page} state=${state} search=${search} />`}
    <${CursorPager} next=${page.next} state=${state} />
    ${page.more?.length > 0 && html`
      <footer class="pager">${page.more.map(one => html`<a href=${stateHref(one)}>More ${one} jobs</a>`)}</footer>`}
  <//>`;
