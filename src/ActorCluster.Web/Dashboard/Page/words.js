// Formats numbers, times and lists for display.
const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });

/** Formats a number. An integer above 2^53, such as a version, arrives as raw JSON. */
export const count = number => number?.rawJSON ? whole.format(BigInt(number.rawJSON)) : (number < 10 ? short : whole).format(number);

/** "1 key", "2 keys" */
export const counted = (number, thing) => `${count(number)} ${thing}${number === 1 ? '' : 's'}`;

export function bytes(number) {
  if (number < 1000) return `${number} B`;
  const unit = Math.min(Math.floor(Math.log10(number) / 3), 4);
  return `${count(number / 1000 ** unit)} ${['B', 'kB', 'MB', 'GB', 'TB'][unit]}`;
}

/** Labels an axis of the last minutes. The axis names the zone, and any other time also needs its date. */
export const clock = (ms, seconds = true) =>
  new Date(ms).toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit', second: seconds ? '2-digit' : undefined });

/** "3 s", "5 min", "2 h", "3 days" */
export function span(ms) {
  const units = [['day', 86400e3], ['h', 3600e3], ['min', 60e3], ['s', 1e3]];
  const [unit, size] = units.find(([, size]) => ms >= size) ?? ['ms', 1];
  return unit === 'day' ? counted(Math.floor(ms / size), unit) : `${Math.floor(ms / size)} ${unit}`;
}

/** The first instant of the year 9999, which stands for a time that never comes. */
const neverMs = Date.UTC(9999, 0);

/** Formats a local time with its offset, as actorctl accepts it: "2026-03-01 15:05:00 +01:00" or "2026-03-01 14:05:00 UTC". */
export function day(ms, hasMilliseconds = false) {
  ms = Number(ms?.rawJSON ?? ms);
  if (!(ms < neverMs)) return ms >= neverMs ? 'never' : 'unknown';
  const minutes = -Math.round(new Date(ms).getTimezoneOffset());
  return `${new Date(ms + minutes * 60e3).toISOString().slice(0, hasMilliseconds ? 23 : 19).replace('T', ' ')} ${zone(ms)}`;
}

/** The local zone at a time: "+01:00" or "UTC". */
export function zone(ms) {
  const minutes = -Math.round(new Date(ms).getTimezoneOffset());
  return minutes === 0 ? 'UTC' : `${minutes < 0 ? '-' : '+'}${new Date(Math.abs(minutes) * 60e3).toISOString().slice(11, 16)}`;
}

/** "a", "a and b", "a, b and 5 more" */
export function list(texts, most = 6) {
  const named = texts.length <= most ? texts : [...texts.slice(0, most - 1), `${texts.length - most + 1} more`];
  return named.length < 2 ? named.join('') : `${named.slice(0, -1).join(', ')} and ${named.at(-1)}`;
}

/** Formats a measurement that may be missing. A small one keeps a digit, so that one failure a minute does not read as 0. */
export const figure = number => number == null ? '–' : number > 0 && number < 0.1 ? number.toPrecision(1) : count(number);

export const latency = ms => ms == null ? '–' : ms < 1000 ? `${figure(ms)} ms` : `${count(ms / 1000)} s`;

/** "in 5 min", "3 s ago" */
export const relative = ms => Math.abs(ms) < 1000 ? 'now' : ms > 0 ? `in ${span(ms)}` : `${span(-ms)} ago`;

/** Shortens "/Shop.ICart/Add" to "ICart.Add", and the message name "shop.AddItem" to "AddItem". */
export const methodName = key => key.split('.').at(-1).replace(/^\//, '').replace('/', '.');

export const truncate = (text, most = 160) => text.length > most ? `${text.slice(0, most)}…` : text;

export const sentence = text => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
