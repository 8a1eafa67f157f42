import { ArrowKeys } from './arrow-keys.js';
import { number } from './format.js';
import { html } from './html.js';
import { route, setQuery } from './route.js';

const PAGE_SIZE = 100;

/**
 * A table that shows a page of rows at a time, without the columns that are empty. On a phone each row becomes a block.
 * @param {object} props
 * @param {Object<string, (row: any) => any>} props.columns The content of a cell, by the heading of its column.
 * @param {string} [props.pageKey] The query parameter for the page number, if a view has several tables.
 */
export function DataTable({ label, rows, columns, keyOf = row => row.key ?? row.name, pageKey = 'page' }) {
  const pages = Math.ceil(rows.length / PAGE_SIZE);
  const page = Math.max(1, Math.min(pages, parseInt(route().query[pageKey]) || 1));
  const start = (page - 1) * PAGE_SIZE;
  const shown = rows.slice(start, start + PAGE_SIZE);
  const filled = Object.entries(columns).map(([heading, cell]) => [heading, shown.map(cell)])
    .filter(([, cells]) => cells.some(cell => cell || cell === 0));
  const turn = (text, to) => html`
    <button disabled=${to < 1 || to > pages} onClick=${event => {
      setQuery({ [pageKey]: to });
      event.currentTarget.closest('.card').scrollIntoView();
    }}>${text}</button>`;
  return html`
    <${ArrowKeys} label=${label} name="table">
      <table>
        <thead><tr>${filled.map(([heading]) => html`<th scope="col">${heading}</th>`)}</tr></thead>
        <tbody>
          ${shown.map((row, index) => html`
            <tr key=${keyOf(row)} data-row>
              ${filled.map(([heading, cells]) => html`<td key=${heading} data-label=${heading}>${cells[index]}</td>`)}
            </tr>`)}
        </tbody>
      </table>
    <//>
    ${pages > 1 && html`
      <footer class="pager">
        <span>${number(start + 1)}–${number(start + shown.length)} of ${number(rows.length)}</span>
        ${turn('Previous', page - 1)}${turn('Next', page + 1)}
      </footer>`}`;
}
