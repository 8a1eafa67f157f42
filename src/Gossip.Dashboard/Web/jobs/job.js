import { escapeKey } from '../cluster/api.js';
import { DataTable } from '../ui/data-table.js';
import { took } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Card, Empty, Facts, Heading, joined, Missing, nodeLink, Notice, Outdated, time } from '../ui/parts.js';
import { route } from '../ui/route.js';
import { errorText, jobActions, jobLink, JsonCard, POLL, progressBar, queueLink, RunAgainButton, stateBadge, withQuery } from './parts.js';

const attempts = {
  State: run => stateBadge(run.outcome ?? 'running'),
  Host: run => nodeLink(run.host),
  Started: run => time(run.startedAt),
  Took: run => run.endedAt && took(run.endedAt - run.startedAt),
  Error: run => errorText(run.exception ?? run.error),
};

/** From `QUEUE/ID`. */
const dependency = key => jobLink(...key.match(/([^/]*)\/(.*)/s).slice(1));

export function JobPage({ id: queue }) {
  const { id = '' } = route().query;
  const parent = [queue, `host/queues/${queue}`];
  const { data: job, error, refresh } = useResource(withQuery(`queues/${escapeKey(queue)}/job`, { id }), POLL);
  if (!job) return html`<${Missing} title=${id} parent=${parent} error=${error} />`;
  const finished = ['succeeded', 'cancelled'].includes(job.state);
  const hasPayload = job.payload !== undefined;
  return html`
    <${Heading} title=${job.name ?? id} parent=${parent} context="Job" badges=${stateBadge(job.state)}>
      ${jobActions(queue, job, job.can, refresh)}
      ${finished && hasPayload && job.can.rerun && html`<${RunAgainButton} job=${job} refresh=${refresh} />`}
    <//>
    <${Outdated} error=${error} />
    ${job.error && ['failed', 'cancelled'].includes(job.state) && html`<${Notice} tone="bad">${errorText(job.error)}<//>`}
    ${job.waitReason && html`<${Notice}>This job waits: ${job.waitReason}.<//>`}
    <div class="columns">
      <div class="stack">
        <${Card} title="Attempts" name="runs" aside=${job.attempts.length > 1 && 'Latest first'}>
          ${job.attempts.length
            ? html`<${DataTable} label="Attempts" rows=${job.attempts.toReversed()} keyOf=${run => run.startedAt} columns=${attempts} />`
            : html`<${Empty}>No attempt is recorded.<//>`}
        <//>
        <${JsonCard} title="Payload" json=${job.payload} />
        <${JsonCard} title="Result" json=${job.result} />
        ${finished && !hasPayload && html`
          <p class="muted">This job cannot run again, because its payload was not kept. See the queue's option KeepPayloads.</p>`}
      </div>
      <${Card} title="Details">
        <${Facts} facts=${{
          'Id': html`<code>${id}</code>`,
          'Queue': queueLink(queue),
          'Progress': job.state !== 'succeeded' && progressBar(job.progress),
          'Waits for': job.waitsFor.length ? joined(job.waitsFor.map(dependency)) : job.state === 'blocked' && 'A job with its key',
          'Trace id': job.traceId && html`<code>${job.traceId}</code>`,
          'Key': job.key,
          'Priority': job.priority || '',
          'Failures': job.failures || '',
          'Enqueued': time(job.enqueuedAt),
          'Due': time(job.dueAt),
          'Ended': time(job.endedAt),
        }} />
      <//>
    </div>`;
}
