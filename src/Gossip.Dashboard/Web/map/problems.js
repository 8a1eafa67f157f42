import { ArrowKeys } from '../ui/arrow-keys.js';
import { capitalize, count, nameOf, namespaceOf, number } from '../ui/format.js';
import { html } from '../ui/html.js';
import { Icon } from '../ui/icon.js';
import { href, nodeHref, podHref, route, setQuery, workloadHref } from '../ui/route.js';

// More would push the map off the screen.
const FOLDED = 3;

const titles = {
  majority: 'No majority', voter: 'Voter lost', node: 'Node down', condition: 'Node condition', rollout: 'Rollout stuck',
  crashloop: 'Crash loop', image: 'Image error', config: 'Config error', pending: 'Pending', unready: 'Not ready', failed: 'Failed',
  colocated: 'Not spread', unknown: 'Not checked', jobs: 'Failed jobs', schedule: 'Failed schedule',
};

const links = {
  pod: podHref, workload: workloadHref, node: nodeHref, cluster: () => href('nodes'), host: () => href('host'),
  queue: name => href(`host/queues/${name}`, { state: 'failed' }), schedule: name => href(`host/schedules/${name}`),
};

/** @param {{problem: import('../cluster/types.js').Problem}} props */
function Problem({ problem }) {
  const { kind, severity, subject, workload, message } = problem;
  const tone = severity === 'critical' ? 'bad' : 'warn';
  const key = problem.count > 1 && workload || subject.key;
  const namespace = namespaceOf(key);
  return html`
    <li data-row>
      <a class="problem ${tone}" href=${links[subject.type]?.(subject.key)} title=${message}>
        <${Icon} name=${tone} />
        <strong>${titles[kind] ?? capitalize(kind)}</strong>
        <span class="subject" hidden=${!key}>
          ${namespace && namespace !== 'default' && `${namespace}/`}${nameOf(key)}
          ${workload && problem.count > 1 && html`<span class="muted"> ${count(problem.count, 'pod')}</span>`}
        </span>
        <span class="message">${message}</span>
        <${Icon} name="next" />
      </a>
    </li>`;
}

function NoProblems({ isChecked, sees, filter }) {
  if (!sees.nodes && sees.pods === 'none') return null;
  if (!isChecked) return html`<p class="card problems problem quiet"><strong>Checking for problems…</strong></p>`;
  const where = filter.namespace && ` in ${filter.namespace}`;
  const caveat = !(sees.nodes && sees.pods === 'all' && sees.host) && ' that your role can see';
  return html`<p class="card problems problem good"><${Icon} name="good" /><strong>No problems${where}${caveat}</strong></p>`;
}

/** Only pods and workloads have a namespace, so no filter hides the other problems. */
export function Problems({ ofCluster, ofHosts, isLive, sees, filter }) {
  const listed = [...ofCluster.items, ...ofHosts?.items ?? []];
  const total = ofCluster.total + (ofHosts?.total ?? 0);
  const items = listed.filter(({ subject }) => !['pod', 'workload'].includes(subject.type) || filter.has(subject.key));
  const unlisted = total - listed.length;
  const open = route().query.problems === 'all';
  // The button for the rest takes as much room as one more problem.
  const folded = items.length > FOLDED + 1 ? items.length - FOLDED : 0;
  if (!items.length && !unlisted) return html`<${NoProblems} isChecked=${isLive && ofHosts} sees=${sees} filter=${filter} />`;
  return html`
    <section class="card problems" aria-label="Problems">
      <${ArrowKeys} label="Problems">
        <ul>${items.slice(0, open || !folded ? undefined : FOLDED).map(problem => html`<${Problem} problem=${problem} />`)}</ul>
      <//>
      ${(folded > 0 || unlisted > 0) && html`
        <footer>
          ${folded > 0 && html`
            <button class="link" aria-expanded=${open} onClick=${() => setQuery({ problems: open ? '' : 'all' })}>
              ${open ? 'Show fewer' : `Show ${folded} more`}
            </button>`}
          ${unlisted > 0 && html`<span class="muted">The cluster has ${number(total)} problems. Only the worst are listed.</span>`}
        </footer>`}
    </section>`;
}
