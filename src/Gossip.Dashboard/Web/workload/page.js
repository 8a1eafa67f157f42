import { escapeKey } from '../cluster/api.js';
import { cluster } from '../cluster/store.js';
import { PodTable } from '../pod/table.js';
import { DataTable } from '../ui/data-table.js';
import { Events } from '../ui/events.js';
import { capitalize, nameOf, number } from '../ui/format.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Bar } from '../ui/meter.js';
import {
  Card, Empty, Facts, Forbidden, Heading, joined, labels, Missing, Outdated, podCount, tags, time, workloadLink,
} from '../ui/parts.js';
import { Badge } from '../ui/status.js';
import { askToRestart, askToScale, askToUndo, changeList } from './actions.js';
import { Survival, Volumes } from './survival.js';

const parent = ['Workloads', 'workloads'];

export function WorkloadPage({ id }) {
  const { data: workload, error } = useResource(`workloads/${escapeKey(id)}`);
  if (!workload) return html`<${Missing} title=${nameOf(id)} parent=${parent} error=${error} />`;
  const { can, revisions, jobs = [] } = workload;
  const owners = new Set([workload.key, ...jobs]);
  const pods = cluster.pods.rows.filter(pod => owners.has(pod.workload));
  const previous = revisions?.find(revision => !revision.current);
  return html`
    <${Heading} title=${workload.name} parent=${parent} context=${workload.namespace}
      badges=${html`<${Badge} state=${workload.state} /><span class="tag">${workload.kind}</span>`}>
      ${can.scale && html`<button class="primary" onClick=${() => askToScale(workload)}>Scale</button>`}
      ${can.restart && html`<button onClick=${() => askToRestart(workload)}>Restart</button>`}
      ${can.undo && previous && html`<button onClick=${() => askToUndo(workload, previous)}>Undo</button>`}
    <//>
    <${Outdated} error=${error} />
    <div class="columns">
      <div class="stack">
        ${workload.kind !== 'CronJob' && html`<${Rollout} ...${workload} />`}
        <${Volumes} volumes=${workload.volumes} />
        ${revisions?.length !== 0 && html`<${Revisions} workload=${workload} />`}
        <${Card} title="Pods" aside=${pods.length ? number(pods.length) : podCount(0)}>
          ${pods.length ? html`<${PodTable} rows=${pods} without=${['Workload', 'Namespace']} />`
            : html`<${Empty}>${cluster.sees.pods === 'all' ? 'No pods.' : 'No pods that your role can see.'}<//>`}
        <//>
      </div>
      <div class="stack">
        <${Card} title="Details">
          <${Facts} facts=${{
            'Images': tags(workload.images.filter(Boolean)), 'Runs in': workload.host && 'Host apps', 'Strategy': workload.strategy,
            'Autoscaler': workload.autoscaler, 'Schedule': workload.schedule && html`<code>${workload.schedule}</code>`,
            'Last run': time(workload.lastRun), 'Jobs': jobs.length > 0 && joined(jobs.map(workloadLink)),
            'Sleep': workload.sleep && capitalize(workload.sleep), 'Created': time(workload.createdAt), 'Labels': labels(workload.labels),
          }} />
        <//>
        <${Survival} ...${workload} />
        <${Events} events=${workload.events} of=${workload.name} />
      </div>
    </div>`;
}

function Rollout({ kind, state, desired, ready, updated, message }) {
  const progress = (label, value) => html`
    <div class="total-count">
      <span class="meter-label">${label}</span>
      <span><b>${number(value)}</b> of ${number(desired)}</span>
      <${Bar} value=${value} max=${desired} tone=${value >= desired ? 'good' : state === 'failed' ? 'bad' : 'busy'} />
    </div>`;
  return html`
    <${Card} title=${kind === 'Job' ? 'Progress' : 'Rollout'} name="rollout">
      <div class="body stack">
        <div class="pair">
          ${kind === 'Job' ? progress('Succeeded', ready) : [progress('Ready', ready), progress('Up to date', updated)]}
        </div>
        ${message && state !== 'ready' && html`<p class="muted">${capitalize(message)}</p>`}
      </div>
    <//>`;
}

const Revisions = ({ workload }) => html`
  <${Card} title="Revisions" name="revisions">
    ${workload.revisions ? html`
      <${DataTable} label="Revisions" rows=${workload.revisions} keyOf=${revision => revision.number} pageKey="revisions" columns=${{
        'Revision': ({ number, current }) => html`${number}${current && html`<span class="tag">current</span>`}`,
        'Pods': ({ pods, ready }) => pods > 0 && `${ready} of ${pods} ready`,
        'Created': ({ createdAt }) => time(createdAt),
        'Change': ({ changes }) => changeList(changes),
        'Images': ({ images }) => images.filter(Boolean).join(', '),
        'Cause': ({ cause }) => cause,
        '': revision => workload.can.undo && !revision.current && html`
          <button class="small" aria-label="Roll back to revision ${revision.number}" onClick=${() => askToUndo(workload, revision)}>
            Roll back
          </button>`,
      }} />` : html`<${Forbidden} what="revisions" />`}
  <//>`;
