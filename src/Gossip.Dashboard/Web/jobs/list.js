// What the lists of one queue's jobs and of all jobs share.

import { DataTable } from '../ui/data-table.js';
import { capitalize, number } from '../ui/format.js';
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

export const StateTabs = ({ path, state, counts }) => html`
  <nav class="tabs states" aria-label="States">
    ${Object.keys(states).map(one => html`
      <a href=${href(path, { state: one, q: route().query.q })} aria-current=${one === state ? 'page' : null}>
        ${capitalize(one)} ${counts && html`<b class=${one === 'failed' && counts.failed ? 'error' : ''}>${number(counts[one])}</b>`}
      </a>`)}
  </nav>`;

export const jobColumns = (state, actions) => ({
  'Job': namedJobLink,
  'Queue': job => queueLink(job.queue),
  'Key': job => job.key,
  'Priority': job => job.priority || '',
  'Host': job => nodeLink(job.host),
  'Progress': job => state === 'running' && progressBar(job.progress),
  'Error': job => state !== 'succeeded' && job.error && html`<p class="failure error brief" title=${job.error}>${job.error}</p>`,
  'Payload': job => job.payload && html`<details><summary>Show</summary><pre>${job.payload}</pre></details>`,
  'Failures': job => job.failures || '',
  'Enqueued': job => time(job.enqueuedAt),
  'Due': job => state === 'delayed' && time(job.dueAt),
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

export const JobTable = ({ jobs, next, state, search, columns }) => html`
  <${Card} name="jobs">
    ${jobs.length ? html`<${DataTable} label="Jobs" rows=${jobs} keyOf=${keyOf} columns=${columns} />`
      : next ? html`<${Empty} title="Nothing found so far">The next page searches further.<//>`
      : search ? html`<${Empty} title="No ${state} job matches">Each state is searched by itself.<//>`
      : html`<${Empty} title="No ${state} jobs">${states[state]}<//>`}
    <${CursorPager} next=${next} state=${state} />
  <//>`;
