import { useState } from 'preact/hooks';

import { zoneName } from '../../parts/format';
import { prefer, useSettings } from '../../state/settings';

/** Names the zone of all times on the page. It opens the choice of another. */
export function HeaderMenu() {
  const { zone, nanos } = useSettings();
  const [open, setOpen] = useState(false);
  return (
    <details
      class="menu zone"
      open={open}
      onToggle={(event) => setOpen(event.currentTarget.open)}
      onKeyDown={(event) =>
        event.key === 'Escape' && (setOpen(false), event.currentTarget.querySelector('summary')!.focus())
      }
      onFocusOut={(event) => event.currentTarget.contains(event.relatedTarget as Node | null) || setOpen(false)}
    >
      <summary class="quiet" title="Time zone">
        {zoneName()}
      </summary>
      {open && (
        <div tabIndex={-1}>
          <select aria-label="Time zone" value={zone} onChange={(event) => prefer({ zone: event.currentTarget.value })}>
            <option value="local">Local time</option>
            <option value="utc">UTC</option>
            {Intl.supportedValuesOf('timeZone').map((name) => (
              <option>{name}</option>
            ))}
          </select>
          <label class="check">
            <input
              type="checkbox"
              checked={nanos}
              onChange={(event) => prefer({ nanos: event.currentTarget.checked })}
            />{' '}
            nanoseconds in traces
          </label>
        </div>
      )}
    </details>
  );
}
