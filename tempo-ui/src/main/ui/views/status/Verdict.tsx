import { visible } from '../../api/values';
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
    return [VERDICTS[cluster.verdict], cluster.verdict];
  }
  if (unready) {
    return ['Not ready', 'degraded'];
  }
  if (!isAlone) {
    return ['This instance is ready', 'unknown'];
  }
  return cluster?.problems.length ? ['Ready, with problems', 'degraded'] : ['Ready', 'healthy'];
}

/** The verdict, the problems, and what to scale. */
export function Verdict(props: Props) {
  const { cluster, unready, isAlone } = props;
  const [text, verdict] = headline(props);
  return (
    <>
      <h1 class={`is-${verdict}`}>{text}</h1>
      {unready && (!cluster || (isAlone && cluster.problems.length === 0)) && (
        <p>{visible(unready.replace(/\s+/g, ' '))}</p>
      )}
      {cluster?.problems.map(({ cause, effect, nextStep }) => (
        <p class="note trouble">
          <strong>{visible(cause)}</strong> {effect}
          <small>{visible(nextStep)}</small>
        </p>
      ))}
      {cluster?.unknown && <p class="note">{cluster.unknown}</p>}
      {cluster?.hints.map((hint) => (
        <p class="note">{visible(hint.text)}</p>
      ))}
    </>
  );
}
