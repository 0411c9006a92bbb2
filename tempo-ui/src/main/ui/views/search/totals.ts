import { isFromSample, type MetricsAnswer, type Series } from '../../api/metrics';
import { textOf } from '../../api/values';
import { stagesOf } from '../../query/stages';
import { wordsOf } from '../../query/tokens';

/** The series of an instant query as a table. */
export interface Totals {
  /** The headings of the labels. */
  columns: string[];
  rows: Row[];
}

export interface Row {
  /** One for each column; undefined for spans without that field. */
  labels: (string | undefined)[];
  value: number;
}

/** A query has at most five fields and a quantile. Only `compare()` has more labels: one for each attribute. */
const MOST_COLUMNS = 6;
const NATURAL = new Intl.Collator('en', { numeric: true });

export function totalsOf(series: Series[]): Totals {
  const labelsOf = ({ labels = [] }: Series) => labels.filter(({ key }) => key !== '__name__');
  const keys = [...new Set(series.flatMap((one) => labelsOf(one).map(({ key }) => key)))];
  const isWide = keys.length > MOST_COLUMNS;
  const cellsOf = (one: Series) => {
    const texts = new Map(labelsOf(one).map(({ key, value }) => [key, textOf(value)]));
    return isWide
      ? [[...texts].map(([key, text]) => `${key}=${text}`).join(', ')]
      : keys.map((key) => (texts.get(key) === 'nil' ? undefined : texts.get(key)));
  };
  return {
    columns: isWide ? ['labels'] : keys,
    rows: series.map((one) => ({ labels: cellsOf(one), value: Number(one.value ?? 0) })),
  };
}

/** A column of labels, or the values if `column` is -1. */
export interface Order {
  column: number;
  isDescending: boolean;
}

/** Reads the URL's `sort`: a column's heading or `value`, after a minus if descending. The default is `-value`. */
export function orderOf(sort = '', columns: string[]): Order {
  const column = columns.indexOf(sort.replace(/^-/, ''));
  return { column, isDescending: column < 0 ? sort !== 'value' : sort.startsWith('-') };
}

export function sorted(rows: Row[], { column, isDescending }: Order): Row[] {
  const compare = (a: Row, b: Row) => {
    const [first = '', second = ''] = [a.labels[column], b.labels[column]];
    // Labels that are fractions, such as quantiles and buckets, are not in the order of their digits.
    return column < 0 ? a.value - b.value : Number(first) - Number(second) || NATURAL.compare(first, second);
  };
  return [...rows].sort((a, b) => (isDescending ? compare(b, a) : compare(a, b)));
}

/** The value of a query's hint, as it is written; undefined if it has none. */
export function hintOf(query: string, name: string): string | undefined {
  const words = wordsOf(stagesOf(query).hints);
  const at = words.findIndex(({ text }) => text === name);
  return at < 0 ? undefined : words[at + 2]?.text;
}

/** Whether the values may be scaled up from a sample. A response does not say so if the query has asked for one. */
export function isSampled(query: string, answer: MetricsAnswer): boolean {
  const samples = (value = '') => value === 'true' || (Number(value) > 0 && Number(value) < 1);
  return (
    isFromSample(answer) ||
    /\bsample\b/.test(answer.message ?? '') ||
    ['sample', 'span_sample', 'trace_sample'].some((name) => samples(hintOf(query, name)))
  );
}
