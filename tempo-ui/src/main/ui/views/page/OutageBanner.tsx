import { useState } from 'preact/hooks';

import { rootAddress, send } from '../../api/client';
import { serverSettings } from '../../api/server';
import { visible } from '../../api/values';
import { time } from '../../parts/format';
import { usePoll } from '../../state/answer';
import { useUnreachable } from '../../state/connection';
import { OTHER_CAUSE, useGaps, type Gap } from '../../state/missing';
import { addressOf } from '../../state/url';
import { oldestOf, useWork } from '../../state/work';

const CHECK_MILLIS = 2000;

/** `/ready` needs no role. */
async function lacksQuerier(signal: AbortSignal): Promise<boolean> {
  const { mode } = await serverSettings();
  return (
    mode === 'microservices' &&
    (await (await send(rootAddress('ready'), { signal })).text()).includes('no querier is connected')
  );
}

/** Checks while the page waits for a query, and from then on until a querier is back. */
function useLacksQuerier(): boolean {
  const [lacks, setLacks] = useState(false);
  const isWatched = useWork((all) => all.some(({ isAwaited }) => isAwaited)) || lacks;
  usePoll(
    (signal) => lacksQuerier(signal).then(setLacks, () => setLacks(false)),
    [isWatched],
    () => isWatched && CHECK_MILLIS,
  );
  return lacks;
}

function period({ since, isRecent }: Gap): string {
  if (since !== undefined) {
    return `Spans since ${time(since)}`;
  }
  return isRecent ? 'The spans of the last minutes' : 'Spans from anywhere in this time range';
}

/** The one notice of a server that does not respond. The style sheet hides the failures of the page's parts meanwhile. */
export function ConnectionBanner() {
  const asOf = useWork(oldestOf);
  return useUnreachable() ? (
    <p class="note outage unreachable" role="alert">
      <span>
        <strong>The server does not respond.</strong>
        {`${asOf ? ` This page is as of ${time(asOf)}, and` : ' This page'} continues when the server is back.`}
      </span>
    </p>
  ) : null;
}

/** The one place on a page that says why data is missing. */
export function OutageBanner() {
  const gaps = useGaps();
  const waits = useLacksQuerier();
  return gaps.length === 0 && !waits ? null : (
    <aside class="note outage" aria-label="Missing data">
      <div role="status">
        {waits && (
          <p>
            <strong>No querier is connected.</strong> Queries wait for one until they time out.
          </p>
        )}
        {gaps.map((gap) => (
          <details key={gap.cause}>
            <summary>
              <strong>{`${gap.cause}.`}</strong>
              {gap.cause !== OTHER_CAUSE && ` ${period(gap)} may be missing.`}
            </summary>
            {visible(gap.warning)}
          </details>
        ))}
      </div>
      <a href={addressOf({ p: 'status' })}>See Status</a>
    </aside>
  );
}
