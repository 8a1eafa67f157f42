import { bytes, cores, percent } from './format.js';
import { html } from './html.js';

const HIGH = 90;

const width = value => ({ width: `${Math.min(100, value)}%` });

export const Bar = ({ value, max, tone = '' }) =>
  html`<span class="bar ${tone}" aria-hidden="true"><i style=${width(100 * value / (max || 1))} /></span>`;

/**
 * What pods have reserved of a resource, as a wide pale bar, and what is used, as a narrow solid one inside it. Either is null if it is not
 * known.
 */
function Meter({ label, format, capacity, reserved, used = null }) {
  const amount = value => value === null ? 'an unknown amount' : format(value);
  const share = value => html`<b>${value === null ? '?' : `${percent(value, capacity)}%`}</b>`;
  const text = `${label}: ${amount(used)} used, ${amount(reserved)} reserved, of ${format(capacity)}`;
  return html`
    <div class="meter" role="img" aria-label=${text} title=${text}>
      <span class="meter-label">${label}<span class="meter-capacity"> ${format(capacity)}</span></span>
      <span class="meter-text">${share(used)} used · ${share(reserved)} reserved</span>
      <span class="meter-track ${used === null ? 'unknown' : ''}">
        <i class="reserved" style=${width(percent(reserved, capacity))} />
        ${used !== null && html`
          <i class="used ${percent(used, capacity) >= HIGH ? 'high' : ''}" style=${width(percent(used, capacity))} />`}
      </span>
    </div>`;
}

const inCores = millicores => `${cores(millicores)} ${millicores === 1000 ? 'core' : 'cores'}`;

export const CpuMeter = ({ node, usage }) => html`<${Meter} label="CPU" format=${inCores} ...${node.cpu} used=${usage?.[0]} />`;

export const MemoryMeter = ({ node, usage }) => html`<${Meter} label="Memory" format=${bytes} ...${node.memory} used=${usage?.[1]} />`;
