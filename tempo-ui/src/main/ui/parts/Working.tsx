import { useSettledEnd } from '../api/settled';
import { tick, useHeld } from '../state/clock';
import { useHasEstimates } from '../state/estimates';
import { retry } from '../state/retry';
import { linkChoosing } from '../state/url';
import { CANCELLED, useWork } from '../state/work';
import { time } from './format';

/** Says how far the queries of the page are, and lets the user stop them. */
export function Working() {
  const all = useWork();
  const [asked, settled] = [useHeld(), useSettledEnd()];
  const held = settled ?? asked;
  const running = all.filter(({ signal }) => !signal.aborted);
  const hasEstimates = useHasEstimates();
  if (all.length === 0 && (held !== undefined || hasEstimates)) {
    return (
      <p key="held" class="working">
        {held !== undefined && (
          <span
            title={settled ? 'The server is busy, so the counts leave out the last seconds.' : undefined}
          >{`As of ${time(held)}`}</span>
        )}
        {hasEstimates && (
          <a
            href={linkChoosing({ exact: 'true' })}
            title="This time range has many traces, so some figures are estimates. Counting exactly takes longer."
          >
            Count exactly
          </a>
        )}
        <button type="button" onClick={tick}>
          Refresh
        </button>
      </p>
    );
  }
  if (running.length === 0) {
    return all.length === 0 ? null : (
      <p key="cancelled" class="working">
        <span role="status">{CANCELLED.message}</span>
        <button type="button" onClick={retry}>
          Try again
        </button>
      </p>
    );
  }
  const requests = running.flatMap(({ progress }) => [...progress.values()]);
  const done = requests.reduce((sum, { completedJobs = 0 }) => sum + completedJobs, 0);
  const total = requests.reduce((sum, { totalJobs = 0 }) => sum + totalJobs, 0);
  return (
    <p key="running" class="working delayed">
      <span>{done < total ? `Working, ${done} of ${total} parts done` : 'Working …'}</span>
      <button type="button" onClick={() => running.forEach((work) => work.cancel())}>
        Cancel
      </button>
    </p>
  );
}
