import { load, save } from '../cluster/settings.js';
import { cluster } from '../cluster/store.js';
import { connection } from '../cluster/stream.js';
import { html } from '../ui/html.js';
import { Icon } from '../ui/icon.js';
import { href, route } from '../ui/route.js';
import { Badge } from '../ui/status.js';

const sections = { '': 'Map', workloads: 'Workloads', pods: 'Pods', nodes: 'Nodes', services: 'Services', host: 'Host apps' };

const states = { connecting: ['quiet', 'Connecting'], live: ['good', 'Live'], stale: ['warn', 'Stale'], denied: ['quiet', 'No access'] };

const { dataset } = document.documentElement;
dataset.theme = load('theme') ?? '';

/** Switching back to the system's theme follows the system again. */
function switchTheme() {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const next = (dataset.theme || system) === 'dark' ? 'light' : 'dark';
  save('theme', dataset.theme = next === system ? '' : next);
}

export function TopBar({ section }) {
  const [tone, state] = states[connection.state];
  const { ns } = route().query;
  const admitted = cluster.loaded && connection.state !== 'denied';
  return html`
    <header class="top-bar">
      <a class="brand" href="#/"><img src="icon.svg" alt="" width="26" height="26" />Gossip</a>
      <nav aria-label="Sections">
        ${admitted && Object.entries(sections).filter(([path]) => cluster.sees[path] !== false).map(([path, title]) => html`
          <a href=${href(path, { ns })} aria-current=${path === section ? 'page' : null}>${title}</a>`)}
      </nav>
      <div class="session">
        ${admitted && html`
          <span class="identity">${cluster.user}<span class="muted">${cluster.self && ` via ${cluster.self}`}</span></span>`}
        <span id="connection" role="status"><${Badge} tone=${tone} text=${state} /></span>
        <button class="plain" aria-label="Switch between light and dark" title="Light or dark" onClick=${switchTheme}>
          <${Icon} name="theme" />
        </button>
      </div>
    </header>`;
}
