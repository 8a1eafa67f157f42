import { DataTable } from '../ui/data-table.js';
import { bytes, capitalize } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Card, nodeLink, Notice } from '../ui/parts.js';
import { Badge } from '../ui/status.js';

const tones = { Bound: 'good', Lost: 'bad', NodeDown: 'bad' };

const toneOf = ({ status, problems }) => status === 'Bound' && problems.length > 0 ? 'warn' : tones[status] ?? 'warn';

const sizeOf = ({ size, requestedSize }) => size > 0 && (size < requestedSize ? `${bytes(size)} of ${bytes(requestedSize)}` : bytes(size));

export const Volumes = ({ volumes = [] }) => volumes.length > 0 && html`
  <${Card} title="Volumes" name="volumes">
    <${DataTable} label="Volumes" rows=${volumes} keyOf=${volume => volume.name} pageKey="volumes" columns=${{
      Claim: volume => volume.name,
      Status: volume => html`<${Badge} tone=${toneOf(volume)} text=${volume.status} />`,
      Size: sizeOf,
      Used: ({ usedPercent }) => usedPercent !== null && `${usedPercent}%`,
      Node: ({ node }) => node && nodeLink(node),
      Replica: ({ replica }) => replica && nodeLink(replica),
    }} />
    ${volumes.some(volume => volume.problems.length > 0) && html`
      <div class="body stack">
        ${volumes.flatMap(({ name, problems }) => problems.map(({ message }) => html`<${Notice}><b>${name}</b>: ${message}<//>`))}
      </div>`}
  <//>`;

export const Survival = ({ survivesNodeLoss, risks }) => typeof survivesNodeLoss === 'boolean' && html`
  <${Card} title="If a machine is lost" name="survival">
    <div class="body stack">
      ${risks.map(({ node, message }) => html`<p><b>Does not survive the loss of ${nodeLink(node)}.</b> ${capitalize(message)}.</p>`)}
      <p class="muted">It survives the loss of any ${survivesNodeLoss ? 'one' : 'other'} machine.</p>
    </div>
  <//>`;
