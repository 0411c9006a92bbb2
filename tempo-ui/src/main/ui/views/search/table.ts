import { requestOf, type FoundSpan, type FoundTrace } from '../../api/search';
import { textOf } from '../../api/values';
import type { Table } from '../../parts/csv';
import { stagesOf } from '../../query/stages';
import { readerOf, serviceOfSpan, type FieldValue } from './fields';
import { groupName, nanosOf, requestNanosOf, startMillis } from './Results';

const OF_TRACE = [
  'trace_id',
  'start_time',
  'service_name',
  'name',
  'duration_ms',
  'spans',
  'outcome',
  'cause',
  'path',
  'http_status',
  'request_duration_ms',
];
const OF_SPAN = ['span_id', 'span_service_name', 'span_name', 'span_status', 'span_duration_ms'];
const DURATION = /^((span:|trace:)?duration|traceDuration)$/;

/** A row for each trace; if the query has groups, for each group; if it selects columns, for each span that is listed. */
export function tableOf(traces: FoundTrace[], query: string): Table {
  const { columns } = stagesOf(query);
  const sets = traces.flatMap((trace) => (trace.spanSets ?? []).map((set) => ({ trace, ...set })));
  const keys = [...new Set(sets.flatMap(({ attributes = [] }) => attributes.map(({ key }) => key)))];
  if (columns.length === 0 && keys.length === 0) {
    return [OF_TRACE, ...traces.map(traceCells)];
  }
  const readers = columns.map((column) => readerOf(column, query));
  const ofSpans = [...OF_SPAN, ...columns.map((column) => (DURATION.test(column) ? `${column} (ms)` : column))];
  return [
    [...OF_TRACE, ...keys.map(groupName), 'matching_spans', ...(columns.length > 0 ? ofSpans : [])],
    ...sets.flatMap(({ trace, spans = [], matched = 0, attributes = [] }) => {
      const values = keys.map((key) => cellOf(attributes.findLast((one) => one.key === key)?.value));
      const group = [...traceCells(trace), ...values, matched];
      return columns.length === 0
        ? [group]
        : spans.map((span) => [...group, ...spanCells(span), ...readers.map((read) => cellOf(read(trace, span)))]);
    }),
  ];
}

function traceCells(trace: FoundTrace): Table[number] {
  const { service, name } = requestOf(trace);
  return [
    trace.traceID.padStart(32, '0'),
    // In UTC, and in the form that spreadsheets read as a time.
    new Date(startMillis(trace)).toISOString().slice(0, -1).replace('T', ' '),
    service,
    name,
    cellOf(nanosOf(trace)),
    Object.values(trace.serviceStats ?? {}).reduce((sum, { spanCount = 0 }) => sum + spanCount, 0),
    trace.outcome ?? 'ok',
    [trace.cause?.exceptionType, trace.cause?.message].filter(Boolean).join(': '),
    trace.request?.path,
    trace.rootStatusCode,
    cellOf(requestNanosOf(trace)),
  ];
}

function spanCells(span: FoundSpan): Table[number] {
  const status = span.attributes?.findLast(({ key }) => key === 'status')?.value;
  return [span.spanID, serviceOfSpan(span), span.name, textOf(status), cellOf(Number(span.durationNanos ?? 0))];
}

/** Durations are in milliseconds. */
function cellOf(value: FieldValue): Table[number][number] {
  if (typeof value === 'number') {
    return value / 1e6;
  }
  if (value?.intValue !== undefined) {
    return BigInt(value.intValue);
  }
  return typeof value?.doubleValue === 'number' ? value.doubleValue : textOf(value);
}
