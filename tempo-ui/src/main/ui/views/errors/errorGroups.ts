import { labelLiteral, labelOf, occupied, seriesOf, stepOf, type Series } from '../../api/metrics';
import { tracesOf } from '../../api/search';
import { textAt } from '../../api/values';
import { conditionText, FAILED, queryOf, type Condition } from '../../query/conditions';
import { hasPipe, inTracesOf } from '../../query/spanFilters';
import type { Range } from '../../state/range';

/** Errors that began in one operation with one type of exception. */
export interface ErrorGroup {
  service: string;
  name: string;
  /** Empty for spans without an exception. */
  exception: string;
  /** Selects its spans. */
  query: string;
  spans: number;
  series: Series;
}

export interface Example {
  traceId: string;
  spanId: string;
  /** Unix milliseconds. */
  start: number;
  message: string;
}

const FIELDS = ['resource.service.name', 'name', 'event.exception.type'];
const EXAMPLES = 3;

/** Selects the spans in which errors began, in the traces that a query finds: failed spans without a failed span below them. */
function origins(query: string, conditions: Condition[] = []): string {
  const failed = inTracesOf(query, conditionText(FAILED));
  return `${hasPipe(failed) ? `${failed} | ${queryOf([FAILED])}` : failed} !<< ${queryOf([FAILED, ...conditions])}`;
}

/** The most frequent group first. */
export async function errorGroupsOf(query: string, range: Range, signal: AbortSignal): Promise<ErrorGroup[]> {
  const { series = [] } = await seriesOf(
    `${origins(query)} | count_over_time() by (${FIELDS.join(', ')}) with (exemplars=false)`,
    range,
    signal,
  );
  const groups = series.map((one): ErrorGroup => {
    const [service = '', name = '', type = 'nil'] = FIELDS.map((field) => labelOf(one, field));
    const conditions = FIELDS.map((field, i): Condition => {
      const label = one.labels?.find(({ key }) => key === field);
      return i === 2 && type === 'nil'
        ? { field: '', operator: '', value: `!(${field} != nil)` }
        : { field, operator: '=', value: (label && labelLiteral(label)) ?? '""' };
    });
    const spans = (one.samples ?? []).reduce((sum, { value }) => sum + Number(value ?? 0), 0);
    return {
      service,
      name,
      exception: type === 'nil' ? '' : type,
      query: origins(query, conditions),
      spans,
      series: one,
    };
  });
  return groups.filter(({ spans }) => spans > 0).sort((a, b) => b.spans - a.spans);
}

/** The newest spans of a group, newest first, and the second in which its first one began, in unix milliseconds. */
export async function examplesOf(
  { query, series }: ErrorGroup,
  range: Range,
  signal: AbortSignal,
): Promise<{ examples: Example[]; first?: number }> {
  const part = occupied([series], range)!;
  const firstStep = { start: part.start, end: Math.min(part.end, part.start + stepOf(range)) };
  const [traces, seconds] = await Promise.all([
    tracesOf(
      { query: `${query} | select(event.exception.message, statusMessage)`, range: part, limit: EXAMPLES },
      signal,
    ),
    seriesOf(`${query} | count_over_time() with (exemplars=false)`, firstStep, signal, 1),
  ]);
  const examples = traces.flatMap(({ traceID, spanSets }) =>
    (spanSets?.[0]?.spans ?? []).slice(-1).map(({ spanID, startTimeUnixNano, attributes }) => ({
      traceId: traceID,
      spanId: spanID,
      start: Number(BigInt(startTimeUnixNano) / 1_000_000n),
      message: textAt(attributes, 'exception.message') ?? textAt(attributes, 'statusMessage') ?? '',
    })),
  );
  const first = occupied(seconds.series ?? [], firstStep, 1);
  return { examples: examples.sort((a, b) => b.start - a.start), first: first && first.start * 1000 };
}
