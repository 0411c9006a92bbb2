import type { Unit } from '../api/metrics';
import { currentSettings } from '../state/settings';

const UNITS: [string, number][] = [
  ['s', 1e9],
  ['ms', 1e6],
  ['µs', 1e3],
  ['ns', 1],
];

/** A duration in about three digits, such as `1.24 s` or `1 min 9 s`. */
export function duration(nanos: number): string {
  if (nanos === 0) {
    return '0';
  }
  if (Math.abs(nanos) >= 59.95e9) {
    const seconds = Math.round(Math.abs(nanos) / 1e9);
    const [small, large, rest] = seconds < 3600 ? [seconds, 'min', 's'] : [Math.round(seconds / 60), 'h', 'min'];
    return `${nanos < 0 ? '-' : ''}${Math.floor(small / 60)} ${large}${small % 60 > 0 ? ` ${small % 60} ${rest}` : ''}`;
  }
  const [unit, size] = UNITS.find(([, nanosOfUnit]) => Math.abs(nanos) >= nanosOfUnit * 0.9995) ?? UNITS.at(-1)!;
  const count = nanos / size;
  const digits = Math.abs(count) >= 100 ? 0 : Math.abs(count) >= 10 ? 1 : 2;
  return `${Number(count.toFixed(unit === 'ns' ? 0 : digits))} ${unit}`;
}

/** A duration in a trace: with all digits if the user asks for nanoseconds. */
export function spanDuration(nanos: number): string {
  const [unit, size] = UNITS.find(([, nanosOfUnit]) => nanos >= nanosOfUnit) ?? UNITS.at(-1)!;
  return currentSettings().nanos ? `${Math.round(nanos) / size} ${unit}` : duration(nanos);
}

/** A time in a trace, from unix nanoseconds: with all digits if the user asks for them. */
export function spanTime(nanos: bigint): string {
  return (
    time(Number(nanos / 1_000_000n), true) +
    (currentSettings().nanos ? String(nanos % 1_000_000n).padStart(6, '0') : '')
  );
}

/** A signed duration, such as `+1.24 s`. */
export function signed(nanos: number): string {
  return `${nanos < 0 ? '−' : '+'}${duration(Math.abs(nanos))}`;
}

function zone(): string | undefined {
  const { zone } = currentSettings();
  return zone === 'local' ? undefined : zone;
}

/** The preferred time zone's offset from UTC at a time, in milliseconds. */
export function zoneOffset(millis: number): number {
  const [, sign, hours = 0, minutes = 0] = /([+-])(\d+):(\d+)/.exec(dateText(new Date(millis), 'offset')) ?? [];
  return (sign === '-' ? -60_000 : 60_000) * (60 * Number(hours) + Number(minutes));
}

/** A short name of the preferred zone, such as `UTC` or `Berlin`. */
export function zoneName(): string {
  return new Intl.DateTimeFormat('en', { timeZone: zone() })
    .resolvedOptions()
    .timeZone.replace(/^.*\//, '')
    .replaceAll('_', ' ');
}

const CLOCK = { hour: '2-digit', minute: '2-digit', second: '2-digit', hour12: false } as const;

const DATES: Record<'clock' | 'exactClock' | 'day' | 'shortDay' | 'offset', [string, Intl.DateTimeFormatOptions]> = {
  clock: ['en-GB', CLOCK],
  exactClock: ['en-GB', { ...CLOCK, fractionalSecondDigits: 3 }],
  day: ['sv-SE', {}],
  shortDay: ['en-GB', { day: 'numeric', month: 'short' }],
  offset: ['en', { timeZoneName: 'longOffset' }],
};

const dateFormats = new Map<string, Intl.DateTimeFormat>();

/** Formats are cached: creating one takes a hundred times as long as using it. */
function dateText(date: Date, name: keyof typeof DATES): string {
  const timeZone = zone();
  const key = `${name} ${timeZone}`;
  let format = dateFormats.get(key);
  if (!format) {
    const [locale, options] = DATES[name];
    format = new Intl.DateTimeFormat(locale, { ...options, timeZone });
    dateFormats.set(key, format);
  }
  return format.format(date);
}

/** A time of day, with the date unless it is today. */
export function time(millis: number, fraction = false): string {
  const date = new Date(millis);
  const clock = dateText(date, fraction ? 'exactClock' : 'clock');
  return isToday(millis) ? clock : `${dateText(date, 'day')} ${clock}`;
}

export function isToday(millis: number): boolean {
  return dateText(new Date(millis), 'day') === dateText(new Date(), 'day');
}

/** Two times, in unix milliseconds. The second has a date only if it is another day than the first. */
export function timeRange(from: number, to: number): string {
  const [firstDay, lastDay] = [from, to].map((millis) => dateText(new Date(millis), 'day'));
  return `${time(from)} – ${firstDay === lastDay ? '' : `${lastDay} `}${dateText(new Date(to), 'clock')}`;
}

/** A tick label on a time axis: the time of day, or the date where a day begins. */
export function axisTime(millis: number): string {
  const date = new Date(millis);
  const clock = dateText(date, 'clock').replace(/:00$/, '');
  return dateText(new Date(millis - 1), 'day') !== dateText(date, 'day') ? dateText(date, 'shortDay') : clock;
}

export function count(number: number, one: string, many = `${one}s`): string {
  return `${number.toLocaleString('en')} ${number === 1 ? one : many}`;
}

/** Marks the text of a figure if it is an estimate. The server has rounded it to the digits that it knows. */
export function about(isEstimate: boolean | undefined, text: string): string {
  return isEstimate ? `about ${text}` : text;
}

/** Truncates a text to a maximum length. The middle is removed, because values often differ only at their ends. */
export function shortened(text: string, most: number): string {
  return text.length > most ? `${text.slice(0, Math.ceil(most / 2) - 1)}…${text.slice(-Math.floor(most / 2))}` : text;
}

/** Round tick values between two bounds; the count is approximate. */
export function ticks(from: number, to: number, about: number): number[] {
  const rough = (to - from) / about;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = [1, 2, 5, 10].map((n) => n * power).find((n) => n >= rough) ?? rough;
  const values: number[] = [];
  for (let value = Math.ceil(from / step) * step; value <= to && values.length < 50; value += step) {
    values.push(value);
  }
  return values;
}

const SECONDS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10800, 21600, 43200, 86400];

/** Round tick times between two bounds, in unix milliseconds; the count is approximate. */
export function roundTimes(from: number, to: number, about: number): number[] {
  const step = 1000 * (SECONDS.find((seconds) => seconds * 1000 * about >= to - from) ?? 86400);
  const offset = zoneOffset(from);
  const times: number[] = [];
  for (let local = Math.ceil((from + offset) / step) * step; times.length < 50; local += step) {
    // Steps of up to an hour stay round when the clocks change.
    const at = step > 3_600_000 ? instantOf(local, offset) : local - offset;
    if (at > to) {
      break;
    }
    times.push(at);
  }
  return times;
}

/** When the clocks of the preferred zone show a time; if they skip it, when they do so. */
function instantOf(local: number, nearOffset: number): number {
  const first = local - zoneOffset(local - nearOffset);
  const second = local - zoneOffset(first);
  return second + zoneOffset(second) === local ? second : Math.max(first, second);
}

const COMPACT = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });
const FRACTION = new Intl.NumberFormat('en', { maximumSignificantDigits: 2 });
const PLAIN = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

/** A value of a metrics query, in about three digits. */
export function amount(value: number, unit: Unit): string {
  if (unit === 'seconds' || unit === 'nanoseconds') {
    return duration(unit === 'seconds' ? value * 1e9 : value);
  }
  if (unit === 'share') {
    return value > 0.99 && value < 1
      ? `${Math.floor(1000 * value) / 10}%`
      : `${Number((100 * value).toPrecision(value < 1 ? 2 : 3))}%`;
  }
  const size = Math.abs(value);
  const short =
    unit === 'count' && size < 10_000 && Number.isInteger(value)
      ? value.toLocaleString('en')
      : (size >= 10_000 ? COMPACT : size < 1 ? FRACTION : PLAIN).format(value);
  return unit === 'per second' ? `${short}/s` : short;
}

/** The number and share of failed spans, such as `12 · 3%`. */
export function failedText(failed: number, all: number): string {
  return failed === 0 ? '0' : `${failed.toLocaleString('en')} · ${amount(failed / all, 'share')}`;
}
