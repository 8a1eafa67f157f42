import { cluster } from '../cluster/store.js';
import { DemoButton } from '../node/demo-button.js';
import { colorOf } from '../ui/colors.js';
import { matchesPod } from '../ui/filter.js';
import { nameOf, number } from '../ui/format.js';
import { html, memo } from '../ui/html.js';
import { CpuMeter, MemoryMeter } from '../ui/meter.js';
import { href, nodeHref, podHref } from '../ui/route.js';
import { Badge, isDown, nodeState } from '../ui/status.js';

const MAX_PODS = 250;

const PodTile = memo(({ pod, named, dimmed }) => {
  const label = `${pod.key}: ${pod.state}${pod.reason && `, ${pod.reason}`}${pod.move ? `, ${pod.move.message}` : ''}`;
  return html`
    <a class="pod ${pod.state} ${colorOf(pod.workload)} ${dimmed ? 'dimmed' : ''}" data-pod=${pod.key} href=${podHref(pod.key)}
      aria-label=${label} title=${label}>${named && html`<span>${nameOf(pod.workload)}</span>`}</a>`;
});

/** Of too many pods, those that the filter asks for and those in trouble are shown. */
function mostImportant(pods, filter) {
  if (pods.length <= MAX_PODS) return pods;
  const weight = pod => (matchesPod(filter, pod) ? 2 : 0) + (pod.state === 'ready' || pod.state === 'succeeded' ? 0 : 1);
  const shown = new Set([3, 2, 1, 0].flatMap(wanted => pods.filter(pod => weight(pod) === wanted)).slice(0, MAX_PODS));
  return pods.filter(pod => shown.has(pod));
}

const noPods = node => cluster.sees.pods !== 'all' ? 'No pods that your role can see'
  : node && isDown(node) ? 'Down. It has no pods.' : 'No pods';

/** Without `node`, it is a node that the user may not see, or, with an empty name, the pods that have no node. */
export const NodeCard = memo(({ name, node, usage, pods, filter, named }) => {
  const state = node ? nodeState(node) : name ? 'unknown' : 'unplaced';
  const shown = mostImportant(pods, filter);
  return html`
    <article class="card node is-${state}" data-node=${name} data-row>
      <header>
        <h3>${node ? html`<a href=${nodeHref(name)}>${name}</a>` : name || 'Waiting for a node'}</h3>
        ${node?.voter && html`<span class="tag">voter</span>`}
        ${node && html`<${Badge} state=${state} /><${DemoButton} node=${node} />`}
      </header>
      ${node && !isDown(node) && html`
        <div class="meters"><${CpuMeter} node=${node} usage=${usage} /><${MemoryMeter} node=${node} usage=${usage} /></div>`}
      ${node && !isDown(node) && node.conditions.map(condition => html`<p class="condition" title=${condition}>${condition}</p>`)}
      <div class="pods">
        ${shown.map(pod => html`<${PodTile} key=${pod.key} pod=${pod} named=${named} dimmed=${!matchesPod(filter, pod)} />`)}
        ${shown.length < pods.length && html`
          <a class="more" href=${node ? nodeHref(name) : href('pods', { q: name || 'pending' })}>
            ${number(pods.length - shown.length)} more
          </a>`}
        ${!pods.length && html`<span class="muted">${noPods(node)}</span>`}
      </div>
    </article>`;
});
