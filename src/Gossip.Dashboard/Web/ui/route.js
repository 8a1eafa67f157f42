// Every view is a URL fragment: `#/pods/NAMESPACE/NAME/logs?container=web`. All links are made here, so users' text cannot pick a scheme.

import { escapeKey } from '../cluster/api.js';
import { Signal } from '../cluster/signal.js';

export const navigated = new Signal();

addEventListener('hashchange', () => navigated.emit());

/** @returns {{path: string[], query: Object<string, string>}} */
export function route() {
  const [, path, query] = location.hash.match(/^#?([^?]*)\??(.*)/s);
  return {
    path: path.startsWith('login=') ? [] : path.split('/').filter(Boolean).map(decode),
    query: Object.fromEntries(new URLSearchParams(query)),
  };
}

/** Parts go into API paths, so one that would lead to another path is replaced by a name that nothing has. */
function decode(part) {
  try {
    const name = decodeURIComponent(part);
    return /^\.\.?$|\//.test(name) ? '?' : name;
  } catch {
    return '?';
  }
}

/** The URL of a view. Empty query values are left out. */
export function href(path, query = {}) {
  const search = new URLSearchParams(Object.entries(query).filter(([, value]) => value)).toString();
  return `#/${escapeKey(path)}${search && `?${search}`}`;
}

/** Changes the query of the current view, without adding to the history. */
export function setQuery(changes) {
  const { path, query } = route();
  location.replace(href(path.join('/'), { ...query, ...changes }));
  navigated.emit();
}

export const podHref = key => href(`pods/${key}`);
export const nodeHref = name => href(`nodes/${name}`);
export const serviceHref = key => href(`services/${key}`);
export const workloadHref = key => key.startsWith('Pod/') ? podHref(key.slice('Pod/'.length))
  : key.startsWith('InstanceSet.') ? href('host') : href(`workloads/${key}`);
