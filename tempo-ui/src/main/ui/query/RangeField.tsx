import { useState } from 'preact/hooks';

import { timeRange, zoneOffset } from '../parts/format';
import { focusFirst } from '../parts/Parts';
import { DEFAULT_SINCE, rangeOf } from '../state/range';
import { change, type View } from '../state/url';

const LENGTHS: Record<string, string> = {
  '5m': 'Last 5 minutes',
  '15m': 'Last 15 minutes',
  '1h': 'Last hour',
  '6h': 'Last 6 hours',
  '1d': 'Last day',
  '7d': 'Last 7 days',
  '14d': 'Last 14 days',
  '30d': 'Last 30 days',
};

/** The time range to search: relative to now, or absolute. */
export function RangeField({ view }: { view: View }) {
  const fixed = Boolean(view.start && view.end);
  const [choosing, setChoosing] = useState(false);
  const since = view.since ?? DEFAULT_SINCE;
  const shown = fixed ? 'fixed' : since;
  const selected = (event: Event) => {
    const field = event.currentTarget as HTMLSelectElement;
    const value = field.value;
    setChoosing(value === 'choose');
    if (value === 'choose') {
      field.value = shown; // until the times are set
    } else {
      change({ since: value, start: undefined, end: undefined });
    }
  };
  const range = rangeOf(view);
  const choose = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const [start, end] = [secondsAt(String(form.get('from'))), secondsAt(String(form.get('to')))];
    if (start < end) {
      setChoosing(false);
      change({ since: undefined, start: String(start), end: String(end) });
    }
  };
  return (
    <div class="range">
      <select aria-label="Time range" value={shown} onChange={selected}>
        {fixed && <option value="fixed">{timeRange(range.start * 1000, range.end * 1000)}</option>}
        {!LENGTHS[since] && <option value={since}>Last {since}</option>}
        {Object.entries(LENGTHS).map(([value, label]) => (
          <option value={value}>{label}</option>
        ))}
        <option value="choose">From … to …</option>
      </select>
      {choosing && (
        <form onSubmit={choose} onKeyDown={(event) => event.key === 'Escape' && setChoosing(false)}>
          <label>
            From{' '}
            <input
              type="datetime-local"
              name="from"
              step="1"
              required
              ref={focusFirst}
              defaultValue={fieldText(range.start)}
            />
          </label>
          <label>
            To <input type="datetime-local" name="to" step="1" required defaultValue={fieldText(range.end)} />
          </label>
          <button class="main">Search</button>
        </form>
      )}
    </div>
  );
}

/** Formats a time for the field, in the same zone as the other times. */
function fieldText(seconds: number): string {
  return new Date(seconds * 1000 + zoneOffset(seconds * 1000)).toISOString().slice(0, 19);
}

function secondsAt(text: string): number {
  const clock = Date.parse(`${text}Z`);
  // The second look-up matters in the hours around a change of daylight saving time.
  return Math.floor((clock - zoneOffset(clock - zoneOffset(clock))) / 1000);
}
