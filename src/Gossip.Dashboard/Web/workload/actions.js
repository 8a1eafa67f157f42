import { escapeKey, post } from '../cluster/api.js';
import { confirm } from '../ui/actions.js';
import { html } from '../ui/html.js';
import { Notice, time } from '../ui/parts.js';

const act = (workload, action, body) => post(`workloads/${escapeKey(workload.key)}/${action}`, body);

export const askToScale = workload => confirm({
  title: `Scale ${workload.name}`,
  body: html`
    <label class="field">
      Replicas
      <input name="replicas" type="number" inputmode="numeric" min="0" max="2147483647" required defaultValue=${workload.desired} />
    </label>
    ${workload.autoscaler && html`<${Notice}>The autoscaler ${workload.autoscaler} will change this number again.<//>`}`,
  verb: 'Scale',
  done: `Scaled ${workload.name}.`,
  run: form => act(workload, 'scale', { replicas: Number(form.get('replicas')) }),
});

export const askToRestart = workload => confirm({
  title: `Restart ${workload.name}?`,
  body: html`<p>${workload.strategy === 'Recreate' ? 'All its pods stop before new ones start.' : 'A rollout replaces all its pods.'}</p>`,
  verb: 'Restart',
  danger: true,
  done: `Restarting ${workload.name}.`,
  run: () => act(workload, 'restart'),
});

export const changeList = changes => changes?.length > 0 && html`<ul class="changes">${changes.map(line => html`<li>${line}</li>`)}</ul>`;

/** The request names the revision, so that it is the one that the user saw even if another rollout starts meanwhile. */
export const askToUndo = (workload, revision) => confirm({
  title: `Roll ${workload.name} back to revision ${revision.number}?`,
  body: html`
    <p>A rollout replaces its pods with those of that revision, which was created ${time(revision.createdAt)}.</p>
    ${revision.cause && html`<p>Its cause: ${revision.cause}</p>`}
    ${revision.rollback?.length > 0 && html`<div><strong>What changes</strong>${changeList(revision.rollback)}</div>`}`,
  verb: 'Roll back',
  danger: true,
  done: `Rolling ${workload.name} back.`,
  run: () => act(workload, 'undo', { revision: revision.number }),
});
