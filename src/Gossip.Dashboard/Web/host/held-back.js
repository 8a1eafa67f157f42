import { cluster } from '../cluster/store.js';
import { html } from '../ui/html.js';
import { Notice } from '../ui/parts.js';

/** Work that waits because it may have crashed its host. Nodes report it as a condition. `work` picks one, such as `schedule report`. */
export function HeldBack({ work }) {
  const conditions = new Set([...cluster.nodes.values()].flatMap(node => node.conditions));
  return [...conditions].map(condition => {
    const [, type, names, why] = condition.match(/^Work(SetAside|Suspected): (.*?): (.*)/s) ?? [];
    return type && (!work || names.split(/, | and |\//).includes(work)) && html`
      <${Notice} tone=${type === 'SetAside' ? 'bad' : 'warn'}><strong>${names}</strong>: ${why}.<//>`;
  });
}
