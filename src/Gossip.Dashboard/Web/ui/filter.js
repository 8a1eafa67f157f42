// The filter of the map and the lists. It lives in the URL, as `q` and `ns`.

import { cluster } from '../cluster/store.js';
import { sortNames } from '../cluster/table.js';
import { namespaceOf } from './format.js';
import { html, useMemo } from './html.js';
import { Icon } from './icon.js';
import { Empty } from './parts.js';
import { route, setQuery } from './route.js';

/**
 * The filter in the URL. It is the same object until the filter changes.
 * @returns {{active: boolean, namespace: string, matches: (text: string) => boolean, has: (key: string) => boolean}}
 */
export function useFilter() {
  const { q = '', ns = '' } = route().query;
  return useMemo(() => {
    const words = q.toLowerCase().split(/\s+/).filter(Boolean);
    return {
      active: words.length > 0 || ns !== '',
      namespace: ns,
      matches: text => words.every(word => text.toLowerCase().includes(word)),
      has: key => !ns || namespaceOf(key) === ns,
    };
  }, [q, ns]);
}

export const matchesPod = (filter, pod) =>
  !filter.active || filter.has(pod.key) &&
    filter.matches(`${pod.key} ${pod.workload} ${pod.node} ${pod.state} ${pod.reason} ${pod.ofKind?.[1] ?? ''}`);

function namespaces(current) {
  const keys = [...cluster.workloads.keys(), ...cluster.services.keys()];
  return sortNames(new Set([current, ...cluster.podCounts.keys(), ...keys.map(namespaceOf)].filter(Boolean)));
}

export function FilterBar({ namespaced = true, label = 'Filter' }) {
  const { q = '', ns = '' } = route().query;
  return html`
    <div class="filter" role="search">
      <label class="search">
        <${Icon} name="search" />
        <input id="filter" type="search" placeholder=${label} aria-label=${label} autocomplete="off" spellcheck=${false} value=${q}
          onInput=${event => setQuery({ q: event.target.value, page: '', cursor: '' })} />
        <kbd aria-hidden="true">/</kbd>
      </label>
      ${namespaced && html`
        <select aria-label="Namespace" value=${ns} onChange=${event => setQuery({ ns: event.target.value, page: '' })}>
          <option value="">All namespaces</option>
          ${namespaces(ns).map(name => html`<option key=${name} value=${name}>${name}</option>`)}
        </select>`}
    </div>`;
}

export const NoMatch = () => html`
  <${Empty} title="Nothing matches the filter">
    <button onClick=${() => setQuery({ q: '', ns: '', cursor: '' })}>Clear the filter</button>
  <//>`;
