/** The last part of `namespace/name` or `Kind/namespace/name`. */
export const nameOf = key => key.slice(key.lastIndexOf('/') + 1);
export const namespaceOf = key => key.split('/').at(-2);
export const kindOf = key => key.slice(0, key.indexOf('/'));

export const number = value => String(value).replace(/\B(?=(\d{3})+$)/g, ',');

/** A count that is null if it is not known, and that may be only a minimum. */
export const knownCount = (value, isMinimum) => value === null ? '?' : number(value) + (isMinimum ? '+' : '');

export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? '' : 's'}`;

const rounded = value => value >= 100 ? number(Math.round(value)) : String(Number(value.toFixed(value >= 10 ? 1 : 2)));

/** Millicores as cores. */
export const cores = millicores => millicores > 0 && millicores < 5 ? '<0.01' : rounded(millicores / 1000);

export function bytes(value) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const power = Math.max(0, Math.min(units.length - 1, Math.floor(Math.log2(value) / 10)));
  const scaled = value / 1024 ** power;
  return value ? `${scaled >= 10 ? Math.round(scaled) : Number(scaled.toFixed(1))} ${units[power]}` : '0';
}

export const percent = (part, whole) => whole > 0 ? Math.round(100 * part / whole) : 0;

export function duration(milliseconds) {
  const seconds = Math.round(milliseconds / 1000);
  if (seconds < 90) return `${seconds} s`;
  if (seconds < 90 * 60) return `${Math.round(seconds / 60)} min`;
  return seconds < 48 * 3600 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86_400)} days`;
}

/** A duration that may be short. Clocks of two hosts can make one negative. */
export const took = milliseconds => milliseconds < 1000 ? `${Math.max(0, Math.round(milliseconds))} ms`
  : milliseconds < 10_000 ? `${Number((milliseconds / 1000).toFixed(1))} s` : duration(milliseconds);

export const relative = (time, now) =>
  Math.abs(time - now) < 1000 ? 'now' : time > now ? `in ${duration(time - now)}` : `${duration(now - time)} ago`;

/** Leaves a first word such as `node-1` as it is. */
export const capitalize = text => text.replace(/^[a-z](?=[a-z]*([ :]|$))/, letter => letter.toUpperCase());
