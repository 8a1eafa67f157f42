import { useWidth } from './hooks.js';
import { html, useRef, useState } from './html.js';

const HEIGHT = 132, TOP = 8, BOTTOM = HEIGHT - 22, LEFT = 54;
const MINUTE = 60_000;

const clock = (at, timeStyle) => new Date(at).toLocaleTimeString([], { timeStyle, hourCycle: 'h23' });

/** The time that a chart covers: an hour, or less while there is little history. */
export const spanOf = (first, now) => MINUTE * ([5, 15, 30].find(minutes => now - (first ?? now) <= minutes * MINUTE) ?? 60);

/** The top of the scale: a number of units whose half is round too. */
function ceiling(value, units) {
  const unit = units.findLast(one => 2 * one <= value) ?? units[0];
  const power = unit * 10 ** Math.floor(Math.log10(Math.max(1, value / unit)));
  return power * ([2, 4, 6, 8].find(step => step * power >= value) ?? 10);
}

/**
 * One value over time. Its heading shows the value under the pointer, or else the summary.
 * @param {object} props
 * @param {[number, number][]} props.points Times and values, oldest first.
 * @param {number[]} [props.units] The units that `format` uses, ascending.
 * @param {number} [props.step] Draws bars that last so many milliseconds, instead of a line.
 */
export function Chart({ title, unit, points, now, span, format, summary, units = [1], step = 0, tone = 'accent', empty }) {
  const figure = useRef();
  const width = Math.max(2 * LEFT, useWidth(figure));
  const [pointer, setPointer] = useState(null);
  const shown = points.filter(([at]) => at >= now - span && at <= now);
  const peak = Math.max(0, ...shown.map(([, value]) => value));
  const top = ceiling(peak, units);
  const x = at => width - (width - LEFT) * (now - at) / span;
  const y = value => BOTTOM - (BOTTOM - TOP) * value / top;
  const distance = ([at]) => Math.abs(x(at + step / 2) - pointer);
  const chosen = pointer === null ? undefined : shown.toSorted((one, other) => distance(one) - distance(other))[0];
  const marked = chosen ?? (step ? undefined : shown.at(-1));
  const every = MINUTE * ([1, 2, 5, 10, 15].find(minutes => width - x(now - minutes * MINUTE) >= 56) ?? 30);
  const ticks = Array.from({ length: span / every + 1 }, (_, index) => now - now % every - index * every)
    .filter(at => x(at) >= LEFT && x(at) <= width - 16);
  const line = shown.map(([at, value]) => `${x(at)},${y(value)}`).join(' ');
  const description = shown.length ? `at most ${format(peak)}` : empty;
  return html`
    <figure class="chart ${tone}" ref=${figure}>
      <figcaption>
        <h2>${title} <span>${unit}</span></h2>
        <span>${chosen ? html`<b>${format(chosen[1])}</b> at ${clock(chosen[0], 'medium')}` : shown.length > 0 && summary}</span>
      </figcaption>
      <svg height=${HEIGHT} role="img" aria-label="${title} in the last ${Math.round(span / MINUTE)} minutes: ${description}"
        onPointerMove=${event => setPointer(event.clientX - figure.current.getBoundingClientRect().x)}
        onPointerLeave=${() => setPointer(null)}>
        ${(shown.length ? [0, top / 2, top] : [0]).map(value => html`
          <line x1=${LEFT} x2=${width} y1=${y(value)} y2=${y(value)} />
          <text x=${LEFT - 8} y=${y(value) + 4} text-anchor="end">${value ? format(value) : shown.length > 0 && 0}</text>`)}
        ${ticks.map(at => html`<text x=${x(at)} y=${HEIGHT - 4} text-anchor="middle">${clock(at, 'short')}</text>`)}
        ${!shown.length ? html`<text x=${(LEFT + width) / 2} y=${BOTTOM / 2 + TOP} text-anchor="middle">${empty}</text>`
          : step ? shown.map(([at, value]) => html`
            <rect x=${x(at)} y=${y(value)} width=${.8 * (x(at + step) - x(at))} height=${BOTTOM - y(value)} />`)
          : html`<polygon points="${x(shown[0][0])},${BOTTOM} ${line} ${x(shown.at(-1)[0])},${BOTTOM}" /><polyline points=${line} />`}
        ${marked && html`<circle cx=${x(marked[0] + .4 * step)} cy=${y(marked[1])} r="3.5" />`}
      </svg>
    </figure>`;
}
