import { visible } from '../../api/values';
import { count, time, timeRange } from '../../parts/format';
import type { Cluster } from './cluster';

const VERDICTS = { healthy: 'Healthy', degraded: 'Degraded', unknown: 'Unknown' };

interface Props {
  /** Absent if the token lacks the role for the status pages. */
  cluster?: Cluster;
  /** The reason if this process is not ready. */
  unready: string;
  /** Whether this process is the whole deployment. */
  isAlone: boolean;
}

function headline({ cluster, unready, isAlone }: Props): [text: string, verdict: Cluster['verdict']] {
  if (cluster && !isAlone) {
    const awaited = cluster.verdict === 'unknown' && cluster.components.find(({ state }) => state === 'waiting');
    return [awaited ? `Waiting for a ${awaited.target}` : VERDICTS[cluster.verdict], cluster.verdict];
  }
  if (unready) {
    return ['Not ready', 'degraded'];
  }
  if (!isAlone) {
    return ['This instance is ready', 'unknown'];
  }
  return cluster?.problems.length ? ['Ready, with problems', 'degraded'] : ['Ready', 'healthy'];
}

/** The verdict, the current and the ended problems, and what to scale. */
export function Verdict(props: Props) {
  const { cluster, unready, isAlone } = props;
  const [text, verdict] = headline(props);
  return (
    <>
      <h1 class={`is-${verdict}`}>{text}</h1>
      {unready && (!cluster || (isAlone && cluster.problems.length === 0)) && (
        <p>{visible(unready.replace(/\s+/g, ' '))}</p>
      )}
      {cluster?.problems.map(({ cause, effect, nextStep, since }) => (
        <p class="note trouble">
          <strong>{visible(cause)}</strong> {effect}
          <small>{`${visible(nextStep)} Since ${time(Date.parse(since))}.`}</small>
        </p>
      ))}
      {cluster?.unknown && <p class="note">{cluster.unknown}</p>}
      {cluster?.hints.map((hint) => (
        <p class="note">{visible(hint.text)}</p>
      ))}
      {cluster && cluster.endedProblems.length > 0 && (
        <details class="ended-problems">
          <summary>{count(cluster.endedProblems.length, 'ended problem')}</summary>
          {cluster.endedProblems.map(({ cause, since, until }) => (
            <p>
              <strong>{timeRange(Date.parse(since), Date.parse(until))}</strong> {visible(cause)}
            </p>
          ))}
        </details>
      )}
    </>
  );
}
