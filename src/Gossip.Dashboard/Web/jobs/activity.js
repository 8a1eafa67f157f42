import { Chart, spanOf } from '../ui/chart.js';
import { duration, number, took } from '../ui/format.js';
import { html } from '../ui/html.js';

const BARS = 30;

const sum = (intervals, value) => intervals.reduce((total, interval) => total + value(interval), 0);

const meanWait = intervals => sum(intervals, one => one.wait * one.started) / sum(intervals, one => one.started);

/** A queue's throughput, failures and waiting time, from its 10-second intervals. With a `gap`, some may be missing. */
export function ActivityCharts({ activity, now, gap }) {
  const none = text => gap ? 'Unknown' : text;
  const span = spanOf(activity[0]?.at, now);
  const step = span / BARS;
  const bars = [...Map.groupBy(activity, ({ at }) => at - at % step)];
  const shared = { now: now - now % step + step, span: span + step, step };
  const counts = field => ({
    points: bars.map(([at, intervals]) => [at, sum(intervals, one => one[field])]).filter(([, count]) => count > 0),
    summary: html`<b>${number(sum(activity, one => one[field]))}</b> in ${duration(span)}`,
    unit: `per ${duration(step)}`,
    format: number,
  });
  return html`
    <section class="card charts">
      <${Chart} ...${shared} ...${counts('succeeded')} title="Throughput" tone="good" empty=${none('No job has succeeded')} />
      <${Chart} ...${shared} ...${counts('failed')} title="Failed attempts" tone="bad" empty=${none('No failures')} />
      <${Chart} ...${shared} title="Waiting time" format=${took} units=${[1, 1000, 60_000, 3_600_000]} empty=${none('No job has started')}
        points=${bars.map(([at, intervals]) => [at, meanWait(intervals)]).filter(([, wait]) => wait >= 0)}
        summary=${html`<b>${took(meanWait(activity))}</b> on average`} />
    </section>`;
}
