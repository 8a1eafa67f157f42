import { get } from '../cluster/api.js';
import { sleep } from '../cluster/signal.js';
import { updated } from '../cluster/store.js';
import { useLayoutEffect, useRef, useState } from './html.js';

// A busy cluster changes with every frame. A detail page is fetched at most this often.
const MIN_PAUSE = 250;
const RETRY = 2_000;

/** Draws the component again whenever the Signal is emitted. */
export function useSignal(signal) {
  const [, setCount] = useState(0);
  useLayoutEffect(() => signal.listen(() => setCount(count => count + 1)), [signal]);
}

/** Whether the tab is visible. */
export function useVisible() {
  const [visible, setVisible] = useState(!document.hidden);
  useLayoutEffect(() => {
    const update = () => setVisible(!document.hidden);
    document.addEventListener('visibilitychange', update);
    return () => document.removeEventListener('visibilitychange', update);
  }, []);
  return visible;
}

/**
 * Fetches JSON, and fetches it again when the cluster changes, or at an interval if one is given. One request runs at a time.
 * After a failure the last data stays, unless the object is gone or forbidden. Without a path it fetches nothing.
 * @returns {{data?: any, error?: Error, refresh: () => void}}
 */
export function useResource(path, interval) {
  const [result, setResult] = useState({});
  const outdated = useRef(new AbortController());
  const refresh = () => outdated.current.abort();
  const visible = useVisible();
  useLayoutEffect(() => {
    if (!visible || !path) return;
    const closed = new AbortController();
    const unlisten = updated.listen(({ changed }) => changed && !interval && refresh());
    (async () => {
      while (!closed.signal.aborted) {
        const { signal } = outdated.current = new AbortController();
        const next = await get(path, closed.signal).then(data => ({ data }), error => ({ error }));
        if (closed.signal.aborted) return;
        const transient = next.error && ![401, 403, 404].includes(next.error.status);
        setResult(last => ({ path, ...next, ...transient && last.path === path && { data: last.data } }));
        await Promise.all([sleep(MIN_PAUSE), sleep(interval ?? (transient ? RETRY : 60_000), signal)]);
      }
    })();
    return () => {
      closed.abort();
      unlisten();
      refresh();
    };
  }, [path, visible]);
  return { ...result.path === path && result, refresh };
}

/** The width of an element in pixels, or 0 before its first layout. */
export function useWidth(ref) {
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const element = ref.current;
    const observer = new ResizeObserver(() => setWidth(element.clientWidth));
    observer.observe(element);
    setWidth(element.clientWidth);
    return () => observer.disconnect();
  }, []);
  return width;
}
