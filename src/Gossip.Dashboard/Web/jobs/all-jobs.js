import { FilterBar } from '../ui/filter.js';
import { useResource } from '../ui/hooks.js';
import { html } from '../ui/html.js';
import { Heading, Incomplete, Outdated } from '../ui/parts.js';
import { route } from '../ui/route.js';
import { ANY, ExactMatch, isListable, jobColumns, JobTable, NoJobList, StateTabs } from './list.js';
import { hostApps, jobActions, POLL, useSearch, withQuery } from './parts.js';

export function AllJobsPage() {
  const { state: chosen, q } = route().query;
  const state = isListable(chosen) ? chosen : q ? ANY : 'succeeded';
  return html`
    <${Heading} title="All jobs" parent=${hostApps}><${FilterBar} namespaced=${false} label="Name, id, key or error" /><//>
    <${StateTabs} state=${state} />
    <${Jobs} state=${state} />`;
}

function Jobs({ state }) {
  const search = useSearch();
  const path = withQuery(`jobs/${state}`, { search, cursor: route().query.cursor });
  const { data, error, refresh } = useResource(path, search ? 5 * POLL : POLL);
  if (!data) return html`<${NoJobList} error=${error} />`;
  const isListed = exact => data.items.some(job => job.queue === exact.queue && job.id === exact.id);
  return html`
    <${Outdated} error=${error} />
    <${Incomplete} what="jobs" gap=${data.gap} />
    ${data.exact?.filter(job => !isListed(job)).map(job => html`<${ExactMatch} job=${job} />`)}
    <${JobTable} page=${data} state=${state} search=${search}
      columns=${jobColumns(state, job => jobActions(job.queue, job, job.can, refresh))} />`;
}
