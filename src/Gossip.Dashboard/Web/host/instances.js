// The instances of host apps. There may be 100,000, so the server searches and pages them.

import { podInSlot } from '../cluster/store.js';
import { CursorPager, hostApps, POLL, useSearch, withQuery } from '../jobs/parts.js';
import { DataTable } from '../ui/data-table.js';
import { FilterBar, NoMatch } from '../ui/filter.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Card, Empty, Heading, Missing, nodeLink, Outdated, podLink } from '../ui/parts.js';
import { href, route } from '../ui/route.js';
import { Badge } from '../ui/status.js';

const PREVIEW = 5;

function linkToPod({ slot }) {
  const pod = podInSlot(slot);
  return pod && podLink(pod.key);
}

const columns = {
  Key: ({ key }) => html`<code>${key}</code>`,
  Name: ({ name }) => name,
  State: ({ state, reason }) => html`<div><${Badge} state=${state} />${reason && html`<p class="message">${reason}</p>`}</div>`,
  Host: ({ host }) => nodeLink(host),
  Pod: linkToPod,
};

const InstanceTable = ({ items }) => html`<${DataTable} label="Instances" rows=${items} keyOf=${row => row.slot} columns=${columns} />`;

export function useInstances(isWanted) {
  const search = useSearch();
  const { name, cursor } = route().query;
  return useResource(isWanted && withQuery('instances', { name, search, cursor }), search ? 5 * POLL : POLL);
}

/** The first few that the filter finds, on the page of host apps. */
export const MatchingInstances = ({ items }) => html`
  <${Card} title="Matching instances" name="host-matches"
    aside=${html`<a href=${href('host/instances', { q: route().query.q })}>Show all</a>`}>
    <${InstanceTable} items=${items.slice(0, PREVIEW)} />
  <//>`;

export function InstanceList() {
  const { name, q } = route().query;
  const { data, error } = useInstances(true);
  const title = name ? `Instances of ${name}` : 'Instances';
  if (!data && error) return html`<${Missing} title=${title} parent=${hostApps} error=${error} />`;
  return html`
    <${Heading} title=${title} parent=${hostApps}><${FilterBar} namespaced=${false} label="Search by key" /><//>
    <${Outdated} error=${error} />
    <${Card}>
      ${!data ? html`<p class="loading">Loading…</p>`
        : data.items.length ? html`<${InstanceTable} items=${data.items} />`
        : q ? html`<${NoMatch} />`
        : html`<${Empty} title="No instances">An app starts them with <code>IGossipInstances.StartAsync</code>.<//>`}
      <${CursorPager} next=${data?.next} />
    <//>`;
}
