import { useSettledEnd } from '../api/settled';
import { tick, useHeld } from '../state/clock';
import { linkChoosing } from '../state/url';
import { cancel, CANCELLED, oldestOf, retry, useReports, useWork } from '../state/work';
import { time } from './format';

/** Says how far the queries of the page are, and lets the user stop them. */
export function Working() {
  const { isRunning, isCancelled, done, total, unrefreshed } = useWork((all) => {
    const running = all.filter(({ isAwaited }) => isAwaited);
    const requests = running.flatMap(({ loading }) => [...(loading?.progress.values() ?? [])]);
    return {
      isRunning: running.length > 0,
      isCancelled: all.some(({ answer }) => answer.failure === CANCELLED),
      done: requests.reduce((sum, { completedJobs = 0 }) => sum + completedJobs, 0),
      total: requests.reduce((sum, { totalJobs = 0 }) => sum + totalJobs, 0),
      unrefreshed: oldestOf(all.filter(({ answer }) => answer.failure !== undefined)),
    };
  });
  const [asked, settled] = [useHeld(), useSettledEnd()];
  const held = unrefreshed ?? settled ?? asked;
  const hasEstimates = useReports((all) => all.some(({ isEstimate }) => isEstimate));
  if (!isRunning && !isCancelled && (held !== undefined || hasEstimates)) {
    return (
      <p key="held" class="working">
        {held !== undefined && (
          <span
            title={held === settled ? 'The server is busy, so the counts leave out the last seconds.' : undefined}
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
  if (!isRunning) {
    return !isCancelled ? null : (
      <p key="cancelled" class="working">
        <span role="status">{`${CANCELLED.message}${unrefreshed ? ` This is as of ${time(unrefreshed)}.` : ''}`}</span>
        <button type="button" onClick={() => retry()}>
          Try again
        </button>
      </p>
    );
  }
  return (
    <p key="running" class="working delayed">
      <span>{done < total ? `Working, ${done} of ${total} parts done` : 'Working …'}</span>
      <button type="button" onClick={cancel}>
        Cancel
      </button>
    </p>
  );
}
