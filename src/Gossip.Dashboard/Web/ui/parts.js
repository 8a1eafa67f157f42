// The small parts that pages are made of.

import { cluster, now } from '../cluster/store.js';
import { colorOf } from './colors.js';
import { knownCount, nameOf, relative } from './format.js';
import { html, useLayoutEffect } from './html.js';
import { Icon } from './icon.js';
import { href, nodeHref, podHref, workloadHref } from './route.js';

/** The page's heading, which also names the tab. `parent` is the label and path of the list that the page belongs to. */
export function Heading({ title, parent, context, badges, children }) {
  useLayoutEffect(() => void (document.title = `${title} · Gossip`), [title]);
  return html`
    <header class="heading">
      <div class="heading-text">
        ${parent && html`<p class="crumbs"><a href=${href(parent[1])}>${parent[0]}</a>${context && html`<span>${context}</span>`}</p>`}
        <div class="heading-title"><h1>${title}</h1>${badges}</div>
      </div>
      <div class="actions">${children}</div>
    </header>`;
}

export const Card = ({ title, aside, name = '', children }) => html`
  <section class="card ${name}">
    ${title && html`<header><h2>${title}</h2>${aside && html`<div class="aside">${aside}</div>`}</header>`}
    ${children}
  </section>`;

export const Empty = ({ title, children }) => html`<div class="empty">${title && html`<strong>${title}</strong>`}<p>${children}</p></div>`;

export const Forbidden = ({ what }) => html`<${Empty}>Your role does not allow you to see ${what}.<//>`;

export const Notice = ({ tone = 'warn', children }) =>
  html`<div class="notice ${tone}" role=${tone === 'bad' ? 'alert' : null}><${Icon} name=${tone} /><div>${children}</div></div>`;

/** Pairs of a name and a value. Pairs without a value are left out. */
export const Facts = ({ facts }) => html`
  <dl class="facts">
    ${Object.entries(facts).filter(([, value]) => value || value === 0).map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}
  </dl>`;

export const tags = texts => texts?.length > 0 && html`<ul class="tags">${texts.map(text => html`<li>${text}</li>`)}</ul>`;

export const labels = pairs => tags(Object.entries(pairs ?? {}).map(([key, value]) => `${key}=${value}`));

/** A time relative to now, with the exact one as its tooltip. */
export const time = at => at > 0 && html`
  <time onPointerEnter=${event => event.currentTarget.title = new Date(at).toLocaleString()}>${relative(at, now())}</time>`;

export const swatch = workload => html`<i class="swatch ${colorOf(workload)}" />`;

/** A number of pods, of which the user's role may hide some. */
export const podCount = seen => cluster.sees.pods === 'all' ? knownCount(seen) : knownCount(seen || null, true);

export const podLink = key => html`<a href=${podHref(key)}>${nameOf(key)}</a>`;

/** Only text if the node has no page: it is gone, or the user may not see it. */
export const nodeLink = name => cluster.nodes.has(name) ? html`<a href=${nodeHref(name)}>${name}</a>` : name;

export const workloadLink = key => cluster.workloads.has(key)
  ? html`<a href=${workloadHref(key)}>${swatch(key)}${nameOf(key)}</a>`
  : html`<span>${swatch(key)}${nameOf(key)}</span>`;

export const joined = items => html`<span>${items.flatMap((item, index) => index ? [', ', item] : [item])}</span>`;

/** What a detail page shows until it has data. */
export const Missing = ({ title, parent, error }) => html`
  <${Heading} title=${title} parent=${parent} />
  ${error
    ? html`<${Card}><${Empty} title=${{ 403: 'Not allowed', 404: 'Not found' }[error.status] ?? 'Cannot load this page'}>
        ${error.message}
      <//><//>`
    : html`<p class="loading">Loading…</p>`}`;

/** `gap` is the server's reason why the data may lack something. */
export const Incomplete = ({ what, gap }) => gap && html`<${Notice}>Not all ${what} are known: ${gap}.<//>`;

/** Shown above data that could not be refreshed. */
export const Outdated = ({ error }) => error && html`<${Notice}>This page may be out of date. ${error.message}<//>`;
