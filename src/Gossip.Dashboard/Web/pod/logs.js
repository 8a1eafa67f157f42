import { escapeKey, readText, request } from '../cluster/api.js';
import { sleep } from '../cluster/signal.js';
import { capitalize, count, number } from '../ui/format.js';
import { useVisible } from '../ui/hooks.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '../ui/html.js';
import { Notice } from '../ui/parts.js';
import { route, setQuery } from '../ui/route.js';
import { Badge } from '../ui/status.js';
import { ContainerChoice, forLogs, useContainer } from './container-choice.js';
import { LogView, MAX_LINES } from './log-view.js';

// One line more than is kept tells whether the log is cut.
const TAIL = MAX_LINES + 1;
const RETRY = 3_000;

const states = { loading: ['quiet', 'Loading'], following: ['good', 'Following'], ended: ['quiet', 'Ended'], failed: ['warn', 'Stopped'] };

/** Each new request replaces the lines, but only once it has succeeded. */
async function follow(path, isLive, view, abort, report) {
  report({ state: 'loading' });
  while (!abort.aborted) {
    try {
      const response = await request(path, { signal: abort });
      view.clear();
      report({ state: 'following' });
      await readText(response, text => abort.aborted || view.append(text));
      report({ state: 'ended' });
      if (!isLive) return;
    } catch (error) {
      if (abort.aborted) return;
      report({ state: 'failed', error: error.message });
      if (error.status >= 400 && error.status < 500 && !isLive) return;
    }
    await sleep(RETRY, abort);
  }
}

/** Says what a search has covered, so that no match is not taken for proof. */
const Extent = ({ lines, matches, isCut, find }) => lines > 0 && (find || isCut) && html`
  <footer class="muted">
    ${find && `${matches ? count(matches, 'matching line') : 'No line matches'}. `}
    ${isCut && html`The log is cut: only its last ${number(lines)} lines are here. <code>kubectl logs</code> prints the earlier ones too.`}
  </footer>`;

export function Logs({ pod }) {
  const { previous, timestamps, find = '', wrap } = route().query;
  const container = useContainer(pod, forLogs);
  const element = useRef();
  const view = useRef();
  const [{ state, error }, setStatus] = useState({ state: 'loading' });
  const [atEnd, setAtEnd] = useState(true);
  const [shown, setShown] = useState({ lines: 0 });
  const visible = useVisible();
  const query = new URLSearchParams({ container: container.name, tailLines: TAIL, [previous ? 'previous' : 'follow']: true });
  if (timestamps) query.set('timestamps', true);
  const path = `pods/${escapeKey(pod.key)}/log?${query}`;
  useLayoutEffect(() => void (view.current = new LogView(element.current, setShown)), []);
  useEffect(() => view.current.clear(), [path]);
  useEffect(() => view.current.search(find), [find]);
  const running = container.state === 'running';
  useEffect(() => {
    if (!visible) return;
    const closed = new AbortController();
    follow(path, running && !previous, view.current, closed.signal, setStatus);
    return () => closed.abort();
  }, [path, visible, pod.uid, container.restarts, running]);
  const option = (name, text, value) => html`
    <label class="check">
      <input type="checkbox" checked=${Boolean(value)} onChange=${event => setQuery({ [name]: event.target.checked && 1 })} />${text}
    </label>`;
  return html`
    <section class="card console" aria-label="Logs">
      <div class="toolbar">
        <${ContainerChoice} pod=${pod} chosen=${container} />
        <input type="search" id="filter" placeholder="Find" aria-label="Find in the log" value=${find}
          onInput=${event => setQuery({ find: event.target.value })} />
        ${option('previous', 'Previous run', previous)}${option('timestamps', 'Timestamps', timestamps)}${option('wrap', 'Wrap', wrap)}
        <span class="status" role="status"><${Badge} tone=${states[state][0]} text=${states[state][1]} /></span>
      </div>
      ${error && html`<${Notice}>${capitalize(error)}<//>`}
      <div ref=${element} class="log ${wrap ? 'wrap' : ''} ${state}" role="log" aria-live="off" aria-label="Log" tabindex="0"
        onScroll=${() => setAtEnd(view.current.isAtEnd)} />
      <${Extent} ...${shown} find=${find} />
      ${!atEnd && html`<button class="primary to-end" onClick=${() => view.current.scrollToEnd()}>Go to the end</button>`}
    </section>`;
}
