import { loginError } from '../cluster/session.js';
import { cluster, updated } from '../cluster/store.js';
import { connect, connection, connectionChanged } from '../cluster/stream.js';
import { MapPage } from '../map/page.js';
import { Confirmation } from '../ui/actions.js';
import { duration } from '../ui/format.js';
import { useSignal } from '../ui/hooks.js';
import { html, render, useEffect, useErrorBoundary, useLayoutEffect, useRef, useState } from '../ui/html.js';
import { Icon } from '../ui/icon.js';
import { Empty } from '../ui/parts.js';
import { navigated, route } from '../ui/route.js';
import { Toasts } from '../ui/toasts.js';
import { TopBar } from './top-bar.js';

function App() {
  useSignal(updated);
  useSignal(connectionChanged);
  useSignal(navigated);
  const { path } = route();
  // The tabs of a pod are one page, so that switching them keeps the focus and the terminal.
  const page = path.slice(0, path[0] === 'pods' ? 3 : undefined).join('/');
  const main = useFocusOnChange(page);
  const stale = cluster.loaded && connection.state === 'stale';
  return html`
    <button class="skip primary" onClick=${() => main.current.focus()}>Skip to the content</button>
    <${TopBar} section=${path[0] ?? ''} />
    <main ref=${main} tabindex="-1" class=${stale ? 'stale' : ''}>
      ${cluster.loaded && connection.state !== 'denied' ? html`<${Page} key=${page} path=${path} />` : html`<${NoCluster} />`}
    </main>
    ${stale && html`<${StaleBanner} />`}
    <${Confirmation} />
    <${Toasts} />`;
}

/** A browser starts a new page at its top. So does the dashboard, for the keyboard and screen readers too. */
function useFocusOnChange(page) {
  const main = useRef();
  const shown = useRef(page);
  useLayoutEffect(() => {
    if (shown.current === page) return;
    shown.current = page;
    main.current.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [page]);
  return main;
}

function focusFilter(event) {
  const filter = document.getElementById('filter');
  if (event.key !== '/' || event.ctrlKey || event.metaKey || !filter || event.target.closest('input, textarea, dialog')) return;
  event.preventDefault();
  filter.select();
}

// The map does not wait for the other pages' code. That is loaded soon after it, while the server can still be reached.
let otherPages;

function Page({ path }) {
  const [crash] = useErrorBoundary(error => console.error(error));
  const [loaded, setLoaded] = useState(/** @type {{error?: Error}} */ ({}));
  useEffect(() => {
    if (otherPages) return;
    const load = () => import('./pages.js').then(pages => setLoaded(otherPages = pages), error => setLoaded({ error }));
    const timer = setTimeout(load, path.length ? 0 : 500);
    return () => clearTimeout(timer);
  }, []);
  const error = crash ?? (path.length ? loaded.error : undefined);
  if (error) return html`<${Empty} title="This page cannot be shown">${error.message} Reload to try again.<//>`;
  return path.length ? otherPages?.pageFor(path) ?? html`<p class="loading">Loading…</p>` : html`<${MapPage} />`;
}

function NoCluster() {
  if (connection.state === 'connecting') return html`<p class="loading">Connecting…</p>`;
  const denied = connection.state === 'denied';
  return html`
    <div class="card gate" role="alert">
      <${Empty} title=${denied ? 'No access' : 'Cannot reach the cluster'}>${denied && loginError || connection.error}<//>
      <button onClick=${connect}>Try again</button>
    </div>`;
}

function StaleBanner() {
  const [time, setTime] = useState(Date.now());
  useEffect(() => {
    const timer = setInterval(() => setTime(Date.now()), 1000);
    return () => clearInterval(timer);
  }, []);
  return html`
    <div class="toast warn stale-banner">
      <${Icon} name="warn" />
      <span>
        <strong>This data is ${duration(Math.max(0, time - connection.lastFrame))} old. </strong>
        <span role="alert">${connection.error} Reconnecting…</span>
      </span>
      <button onClick=${connect}>Retry now</button>
    </div>`;
}

addEventListener('keydown', focusFilter);
render(html`<${App} />`, document.getElementById('app'));
