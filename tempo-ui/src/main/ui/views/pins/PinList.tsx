import { useEffect, useState } from 'preact/hooks';

import { pinsOf } from '../../api/pins';
import { visible } from '../../api/values';
import { count, time } from '../../parts/format';
import { Loading, Problem, Service } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { linkTo } from '../../state/url';
import { size } from '../status/Stored';
import { UnpinButton } from './PinButtons';

/** The tenant's pins, newest first. */
export function PinList() {
  const [changes, setChanges] = useState(0);
  const { value, failure } = useAnswer((signal) => pinsOf(undefined, signal), [changes]);
  useEffect(() => {
    document.title = 'Pins – tempo';
  }, []);
  if (!value) {
    return failure === undefined ? <Loading text="Reading the pins …" /> : <Problem failure={failure} />;
  }
  const { pins, maxPins, maxBytes } = value;
  const used = pins.reduce((sum, { bytes }) => sum + bytes, 0);
  return (
    <>
      <h1>Pinned traces</h1>
      <p class="hint">
        {maxPins && maxBytes
          ? `${pins.length} of ${count(maxPins, 'pin')}, ${size(used)} of ${size(maxBytes)}. Pin a trace on its page, and it outlives the retention.`
          : 'Pinning is turned off for this tenant.'}
      </p>
      {failure !== undefined && <Problem failure={failure} />}
      {pins.length > 0 && (
        <div class="status-table" role="region" aria-label="Pins" tabIndex={0}>
          <table>
            <thead>
              <tr>
                {['Service', 'Operation', 'Start', 'Note', 'Pinned by', 'Pinned', 'Size', 'Action'].map((name) => (
                  <th scope="col">{name}</th>
                ))}
              </tr>
            </thead>
            <tbody>
              {pins.map(({ traceID, service, operation, startUnixMs, note, pinnedBy, pinnedUnixMs, bytes }) => (
                <tr key={`${traceID} ${pinnedUnixMs}`}>
                  <td>{service && <Service name={service} />}</td>
                  <th scope="row">
                    <a href={linkTo({ p: 'trace', id: traceID })}>{visible(operation || traceID)}</a>
                    {operation && <div class="hint pin-id">{traceID}</div>}
                  </th>
                  <td>{startUnixMs ? time(startUnixMs) : ''}</td>
                  <td class="pin-note">{visible(note ?? '')}</td>
                  <td>{visible(pinnedBy ?? '')}</td>
                  <td>{pinnedUnixMs ? time(pinnedUnixMs) : ''}</td>
                  <td>{size(bytes)}</td>
                  <td>
                    <UnpinButton id={traceID} onDone={() => setChanges((before) => before + 1)} />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </>
  );
}
