import { useEffect, useState } from 'preact/hooks';

import { pinsOf, type Pin } from '../../api/pins';
import { visible } from '../../api/values';
import { count, time } from '../../parts/format';
import { Loading, Problem, Service } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { linkTo } from '../../state/url';
import { size } from '../status/Stored';
import { UnpinButton } from './PinButtons';
import { PinNotes } from './PinNotes';

/** The tenant's pinned traces, the most recently pinned first. */
export function PinList() {
  const [changes, setChanges] = useState(0);
  const [outcome, setOutcome] = useState<string>();
  const { value, failure } = useAnswer((signal) => pinsOf(undefined, signal), [changes]);
  useEffect(() => {
    document.title = 'Pins – tempo';
  }, []);
  if (!value) {
    return failure === undefined ? <Loading text="Reading the pins …" /> : <Problem failure={failure} />;
  }
  const { pins, maxPins, maxBytes } = value;
  const unpinned = (text: string) => {
    setOutcome(text);
    setChanges((before) => before + 1);
  };
  return (
    <>
      <h1>Pinned traces</h1>
      <p class="hint">
        {maxPins && maxBytes
          ? `${pins.length} of ${count(maxPins, 'pin')}, ${size(bytesOf(pins))} of ${size(maxBytes)}. Pin a trace on its page, and it outlives the retention.`
          : 'Pinning is turned off for this tenant.'}
      </p>
      {failure !== undefined && <Problem failure={failure} />}
      {outcome && (
        <p class="note unpinned" role="status">
          {outcome}
        </p>
      )}
      {pins.length > 0 && (
        <div class="status-table" role="region" aria-label="Pins" tabIndex={0}>
          <table>
            <thead>
              <tr>
                {['Service', 'Operation', 'Start', 'Notes', 'Size', 'Action'].map((name) => (
                  <th scope="col">{name}</th>
                ))}
              </tr>
            </thead>
            <tbody>
              {[...Map.groupBy(pins, ({ traceID }) => traceID)].map(([id, ofTrace]) => (
                <TraceRow key={id} id={id} pins={ofTrace} onUnpinned={unpinned} />
              ))}
            </tbody>
          </table>
        </div>
      )}
    </>
  );
}

/** A trace with all its pins, newest first. Damaged pins, which do not describe it, come last. */
function TraceRow({ id, pins, onUnpinned }: { id: string; pins: Pin[]; onUnpinned(outcome: string): void }) {
  const { service, operation, startUnixMs } = pins[0]!;
  return (
    <tr>
      <td>{service && <Service name={service} />}</td>
      <th scope="row">
        <a href={linkTo({ p: 'trace', id })}>{visible(operation || id)}</a>
        {operation && <div class="hint pin-id">{id}</div>}
      </th>
      <td>{startUnixMs ? time(startUnixMs) : ''}</td>
      <td class="pin-note">
        <PinNotes pins={pins} />
      </td>
      <td>{size(bytesOf(pins))}</td>
      <td>
        <UnpinButton id={id} onDone={onUnpinned} />
      </td>
    </tr>
  );
}

function bytesOf(pins: Pin[]): number {
  return pins.reduce((sum, { bytes }) => sum + bytes, 0);
}
