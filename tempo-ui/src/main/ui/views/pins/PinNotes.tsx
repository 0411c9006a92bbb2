import type { Pin } from '../../api/pins';
import { visible } from '../../api/values';
import { time } from '../../parts/format';

/** The notes of a trace's pins, each with its author and time. */
export function PinNotes({ pins }: { pins: Pin[] }) {
  return (
    <ul class="pin-notes">
      {pins.map(({ note, pinnedBy, pinnedUnixMs }) => (
        <li>
          {note && <div>{visible(note)}</div>}
          <div class="hint">
            {pinnedUnixMs ? visible(`by ${pinnedBy} at ${time(pinnedUnixMs)}`) : 'a pin that cannot be read'}
          </div>
        </li>
      ))}
    </ul>
  );
}
