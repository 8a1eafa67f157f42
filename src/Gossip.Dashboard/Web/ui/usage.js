import { Chart, spanOf } from './chart.js';
import { bytes, capitalize } from './format.js';
import { useResource } from './hooks.js';
import { html } from './html.js';
import { Card, Empty } from './parts.js';

const POLL = 3_000;

const cores = millicores => String(Number((millicores / 1000).toPrecision(3)));

/** The recent CPU and memory of the node or pod at an API path. `unit` follows the titles. */
export function UsageCharts({ path, unit }) {
  const { data, error } = useResource(`${path}/usage`, POLL);
  if ([403, 404].includes(error?.status)) return null;
  if (error) return html`<${Card} title="CPU and memory"><${Empty}>${capitalize(error.message)}<//><//>`;
  const { points = [], now = Date.now() } = data ?? {};
  const shared = { unit, now, span: spanOf(points[0]?.at, now), empty: data ? 'Not measured yet' : '' };
  const last = points.at(-1);
  return html`
    <section class="card charts">
      <${Chart} ...${shared} title="CPU" points=${points.map(({ at, cpu }) => [at, cpu])} format=${cores} units=${[10]}
        summary=${last && html`<b>${cores(last.cpu)}</b> cores`} />
      <${Chart} ...${shared} title="Memory" points=${points.map(({ at, memory }) => [at, memory])} format=${bytes}
        units=${[2 ** 10, 2 ** 20, 2 ** 30]} summary=${last && html`<b>${bytes(last.memory)}</b>`} />
    </section>`;
}
