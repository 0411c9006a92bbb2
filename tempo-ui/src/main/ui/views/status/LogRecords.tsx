import { visible } from '../../api/values';
import { count, time } from '../../parts/format';

/** What became of the log records that this process has received. */
export interface LogRecordCounts {
  kept: number;
  dropped: { noException: number; noSpan: number; notSampled: number; lowSeverity: number };
  /** Records with an exception that a limit has refused. */
  refused: number;
  /** Requests whose records were not read. */
  refusedRequests: number;
  /** RFC 3339. */
  lastRefused?: string;
  lastRefusal?: string;
}

/** Shows nothing until a request with logs has arrived. */
export function LogRecords({ counts }: { counts: LogRecordCounts }) {
  const { kept, dropped, refused, refusedRequests, lastRefused, lastRefusal } = counts;
  const rows: [string, number][] = [
    ['Kept as exceptions of their spans', kept],
    ['Dropped: no exception', dropped.noException],
    ['Dropped: not logged in a span', dropped.noSpan],
    ['Dropped: span not sampled', dropped.notSampled],
    ['Dropped: level DEBUG or TRACE', dropped.lowSeverity],
    ['Not stored', refused],
  ];
  if (refusedRequests === 0 && rows.every(([, records]) => records === 0)) {
    return null;
  }
  return (
    <div class="log-records">
      <h2>Log records</h2>
      <table>
        <tbody>
          {rows.map(([label, records]) => (
            <tr>
              <th scope="row">{label}</th>
              <td class={label === 'Not stored' && records > 0 ? 'wrongs' : ''}>{records.toLocaleString('en')}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {lastRefusal && lastRefused && (
        <p class="note problem">
          {refusedRequests > 0 && `${count(refusedRequests, 'request')} could not be taken. `}
          {`Last refusal, at ${time(Date.parse(lastRefused))}: ${visible(lastRefusal)}`}
        </p>
      )}
    </div>
  );
}
