import { cluster } from '../cluster/store.js';
import { connection } from '../cluster/stream.js';
import { FilterBar, useFilter } from '../ui/filter.js';
import { html } from '../ui/html.js';
import { Heading } from '../ui/parts.js';
import { NodeGrid } from './grid.js';
import { useHostProblems } from './host-problems.js';
import { Problems } from './problems.js';
import { Activity, Legend } from './sidebar.js';
import { Sleepers } from './sleepers.js';
import { Totals } from './totals.js';

export function MapPage() {
  const filter = useFilter();
  const ofHosts = useHostProblems();
  return html`
    <${Heading} title="Cluster"><${FilterBar} /><//>
    <div class="map-page">
      <div class="stack">
        <${Problems} ofCluster=${cluster.problems} ofHosts=${ofHosts} isLive=${connection.state === 'live'} sees=${cluster.sees}
          filter=${filter} />
        <${Totals} />
        <${NodeGrid} filter=${filter} />
        <${Sleepers} workloads=${cluster.workloads} filter=${filter} />
        ${connection.demo && html`<p class="muted">This is a demo. Kill any node, and watch the others take over its pods.</p>`}
      </div>
      <aside class="stack">
        ${cluster.sees.pods !== 'none' && html`<${Legend} pods=${cluster.pods} filter=${filter} />`}
        <${Activity} />
      </aside>
    </div>`;
}
