import { html } from './html.js';

const ITEMS = 'a[href], button:not(:disabled), summary';

/**
 * Makes any number of links and buttons one tab stop. Left and Right go through them, Up and Down go from one `data-row` to the next,
 * and Home and End go to the ends.
 */
export const ArrowKeys = ({ label, name = '', children }) => html`
  <div class=${name} role="group" aria-label="${label}. Use the arrow keys." tabindex="0" onFocus=${enter} onKeyDown=${move}>
    ${children}
  </div>`;

const itemsOf = element => [...element.querySelectorAll(ITEMS)];

function enter({ currentTarget: group }) {
  if (!group.matches(':focus-visible')) return; // a click on the background
  const items = itemsOf(group);
  (items.find(item => item.getBoundingClientRect().top >= 0) ?? items[0])?.focus();
}

function move(event) {
  const { currentTarget: group, target, key } = event;
  if (event.altKey || event.ctrlKey || event.metaKey) return;
  const items = itemsOf(group);
  if (key === 'Tab') return skip([group, ...items]);
  const rows = [...group.querySelectorAll('[data-row]')].map(row => row.querySelector(ITEMS)).filter(Boolean);
  const item = items.indexOf(target);
  const row = rows.indexOf(target.closest('[data-row]')?.querySelector(ITEMS));
  const moves = {
    ArrowLeft: items[item - 1], ArrowRight: items[item + 1], ArrowUp: rows[row - 1], ArrowDown: rows[row + 1],
    Home: rows[0], End: rows.at(-1),
  };
  if (!moves[key]) return;
  event.preventDefault();
  moves[key].focus();
}

/** Takes the elements out of the tab order while the browser looks for the next stop. */
function skip(elements) {
  for (const element of elements) element.tabIndex = -1;
  setTimeout(() => elements.forEach(element => element.tabIndex = 0));
}
