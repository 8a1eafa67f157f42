import { now } from '../cluster/store.js';
import { html, useMemo } from '../ui/html.js';
import { route, setQuery } from '../ui/route.js';

// A container in a crash loop also runs now and then.
const STABLE_AFTER = 10_000;

const isMain = ({ role }) => role === 'main';

const isRunning = ({ state }) => state === 'running';

const isCrashing = ({ role, exitCode, ready, startedAt }) =>
  role !== 'ephemeral' && exitCode && (!ready || now() - startedAt < STABLE_AFTER);

const holdsUpOthers = container => container.role === 'init' && isRunning(container);

// Which container a tab opens with, best first.
export const forLogs = [isCrashing, holdsUpOthers, isMain];
export const forTerminal = [container => isMain(container) && isRunning(container), isRunning, ...forLogs];

/** The container in the URL, or else the preferred one. That is chosen once, so that it does not change while it is read. */
export function useContainer({ uid, containers }, preferences) {
  const preferred = useMemo(() => preferences.map(fits => containers.find(fits)).find(Boolean)?.name, [uid]);
  const named = wanted => containers.find(({ name }) => name === wanted);
  return named(route().query.container) ?? named(preferred) ?? containers[0];
}

export const ContainerChoice = ({ pod, chosen, disabled }) => pod.containers.length > 1 && html`
  <select aria-label="Container" disabled=${disabled} value=${chosen.name} onChange=${event => setQuery({ container: event.target.value })}>
    ${pod.containers.map(({ name, role }) => html`<option key=${name} value=${name}>${name}${role !== 'main' && ` (${role})`}</option>`)}
  </select>`;
