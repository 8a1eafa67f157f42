import { html } from '../ui/html.js';
import { route, setQuery } from '../ui/route.js';

/** The container in the URL, or else the first main one. */
export const chosenContainer = ({ containers }) =>
  containers.find(({ name }) => name === route().query.container) ?? containers.find(({ role }) => role === 'main') ?? containers[0];

export const ContainerChoice = ({ pod, disabled }) => pod.containers.length > 1 && html`
  <select aria-label="Container" disabled=${disabled} value=${chosenContainer(pod).name}
    onChange=${event => setQuery({ container: event.target.value })}>
    ${pod.containers.map(({ name, role }) => html`<option key=${name} value=${name}>${name}${role !== 'main' && ` (${role})`}</option>`)}
  </select>`;
