// A schedule that hosts declare with AddSchedule.

import { escapeKey, post } from '../cluster/api.js';
import { HeldBack, heldBackBadge } from '../host/held-back.js';
import { ActionButton } from '../ui/actions.js';
import { DataTable } from '../ui/data-table.js';
import { capitalize, count, took } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Card, Empty, Facts, Heading, Incomplete, joined, Missing, nodeLink, Notice, Outdated, time } from '../ui/parts.js';
import { errorText, hostApps, PauseButton, POLL, stateBadge } from './parts.js';

const columns = name => ({
  State: run => run.endedAt ? stateBadge(run.error ? 'failed' : 'succeeded') : heldBackBadge(`schedule ${name}`) || stateBadge('running'),
  Started: run => html`${time(run.startedAt)}${run.manual && html`<span class="tag">on request</span>`}`,
  Host: run => nodeLink(run.host),
  Waited: run => took(run.startedAt - run.at),
  Took: run => run.endedAt && took(run.endedAt - run.startedAt),
  Attempt: run => run.attempt > 1 && run.attempt,
  Error: run => errorText(run.error),
});

export function SchedulePage({ id: name }) {
  const path = `schedules/${escapeKey(name)}`;
  const { data: schedule, error, refresh } = useResource(path, POLL);
  if (!schedule) return html`<${Missing} title=${name} parent=${hostApps} error=${error} />`;
  const send = verb => post(`${path}/${verb}`).finally(refresh);
  const runs = [...schedule.running, ...schedule.runs];
  return html`
    <${Heading} title=${name} parent=${hostApps} context="Schedule" badges=${schedule.paused && stateBadge('paused')}>
      ${schedule.can.run && html`<${ActionButton} run=${() => send('run')} done="Requested a run of ${name}.">Run now<//>`}
      <${PauseButton} ...${schedule} send=${send} />
    <//>
    <${Outdated} error=${error} />
    <${Incomplete} what="hosts" gap=${schedule.gap} />
    <${HeldBack} work="schedule ${name}" />
    ${schedule.warnings.map(warning => html`<${Notice}>${capitalize(warning)}<//>`)}
    <div class="columns">
      <${Card} title="Recent runs" name="runs">
        ${runs.length ? html`<${DataTable} label="Runs" rows=${runs} keyOf=${run => `${run.at} ${run.attempt}`} columns=${columns(name)} />`
          : html`<${Empty}>It has not run yet.<//>`}
      <//>
      <${Card} title="Details">
        <${Facts} facts=${{
          'Schedule': html`<code>${schedule.spec}</code>`,
          'Next run': schedule.paused ? 'None while it is paused' : time(schedule.next) || (schedule.gap ? 'Unknown' : 'None'),
          'Requested': schedule.triggered > 0 && count(schedule.triggered, 'run'),
          'Hosts': schedule.hosts.length ? joined(schedule.hosts.map(nodeLink)) : schedule.gap ? 'Unknown' : 'No host runs it',
        }} />
      <//>
    </div>`;
}
