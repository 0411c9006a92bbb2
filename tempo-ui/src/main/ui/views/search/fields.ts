// The values of fields in search results.

import { NO_ROOT, type FoundSpan, type FoundTrace } from '../../api/search';
import type { Value } from '../../api/values';
import { wordsOf } from '../../query/tokens';

/** The fields that results show of each span. */
export const KNOWN = ['name', 'resource.service.name', 'status'];

/** The name that a field has in results, unless the query has another field with that name. */
export function keyOf(field: string): string {
  return withoutQuotes(field)
    .replace(/^(parent\.|trace\.)?(?:(?:span|resource|event|link|instrumentation)?\.)?/, '$1')
    .replace(/^span:(name|duration|kind|status|statusMessage)$/, '$1');
}

function withoutQuotes(field: string): string {
  return field.replace(/"((?:\\[^]|[^"\\])*)"/g, (_, name: string) => name.replace(/\\([^])/g, '$1'));
}

/** Whether an attribute of a result is the value of a field. */
export function isOf(key: string, field: string): boolean {
  return key === keyOf(field) || withoutQuotes(key) === withoutQuotes(field);
}

/** A value, or a duration in nanoseconds. */
export type FieldValue = Value | number | undefined;

/** Results have these intrinsics as fixed fields, and not among a span's attributes. */
function fixedValue(field: string, trace: FoundTrace, span: FoundSpan): FieldValue {
  switch (field) {
    case 'name':
    case 'span:name':
      return { stringValue: span.name };
    case 'duration':
    case 'span:duration':
      return Number(span.durationNanos ?? 0);
    case 'span:id':
      return { stringValue: span.spanID };
    case 'trace:id':
      return { stringValue: trace.traceID.padStart(32, '0') };
    case 'traceDuration':
    case 'trace:duration':
      return Number(trace.durationNanos ?? 0);
    case 'rootName':
    case 'trace:rootName':
      return { stringValue: trace.rootTraceName };
    case 'rootServiceName':
    case 'trace:rootService':
      return { stringValue: trace.rootServiceName === NO_ROOT ? '' : trace.rootServiceName };
    default:
      return undefined;
  }
}

/** Reads a field that a query selects, or one of {@link KNOWN}, from the spans that it has found. */
export function readerOf(field: string, query: string): (trace: FoundTrace, span: FoundSpan) => FieldValue {
  // The attribute `span.status` is not the intrinsic `status`.
  const isKeyTaken =
    field.includes('.') &&
    [...KNOWN, ...wordsOf(query).map(({ text }) => text)].some(
      (other) => !other.includes('.') && keyOf(other) === keyOf(field),
    );
  return (trace, span) =>
    fixedValue(field, trace, span) ??
    span.attributes?.findLast(({ key }) => isOf(key, field) && !(isKeyTaken && key === keyOf(field)))?.value;
}

export function serviceOfSpan({ attributes }: FoundSpan): string {
  return attributes?.findLast(({ key }) => isOf(key, 'resource.service.name'))?.value?.stringValue ?? '';
}

/** The heading of a column: with its scope only if another column has the same name. */
export function headingOf(column: string, columns: string[]): string {
  return columns.some((other) => other !== column && keyOf(other) === keyOf(column)) ? column : keyOf(column);
}
