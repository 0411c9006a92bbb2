import { labelLiteral, labelOf, valuesOf, type Series } from '../../api/metrics';
import { narrowed, type Condition } from '../../query/conditions';
import { tokenize } from '../../query/tokens';
import type { Range } from '../../state/range';
import { comparisonOf, type Comparison, type Difference } from './differences';

/** An operation: the spans of a service with one name and kind, and for clients with one server. */
export interface Operation {
  service: string;
  name: string;
  conditions: Condition[];
  /** How many of its spans are selected. */
  selected: number;
}

/** A field in which the selected spans differ from the others. */
export interface Finding extends Difference {
  /** Undefined if all spans were compared. */
  operation?: Operation;
  /** How many spans were compared. */
  selected: number;
  others: number;
  /** Equivalent findings. */
  duplicates: Finding[];
}

export interface Explanation {
  selected: number;
  /** Those with most selected spans first. */
  operations: Operation[];
  /** Whether the findings are from all spans, and not from single operations. */
  overall: boolean;
  others: number;
  findings: Finding[];
}

export interface Question {
  spans: string;
  /** A filter that selects some of the spans. */
  selection: string;
  /** Only spans in this part of the range are selected. */
  part?: Range;
  /** Whether to compare with all other spans, whatever their operation. */
  overall: boolean;
}

export const MOST_OPERATIONS = 8;
/** A value that is not among this many most frequent values of a side has a share of at most 2%. */
const MOST_VALUES = 50;
const SERVICE = 'resource.service.name';
const SERVERS = ['span.server.address', 'span.net.peer.name'];
/** Fields that describe a failure. They tell failed spans from others perfectly, but explain nothing. */
const OUTCOME = /status|error|exception|response|childCount|^event[:.]/i;

/**
 * Compares selected spans with the others of the same operation. Among all spans, the name and the fields correlated
 * with it would differ most, which the user already knows.
 */
export async function explain(
  { spans, selection, part, overall }: Question,
  range: Range,
  signal: AbortSignal,
): Promise<Explanation> {
  const times = part ? `, ${part.start}000000000, ${part.end}000000000` : '';
  const compare = async (among: string) =>
    comparisonOf(await valuesOf(`${among} | compare(${selection}, ${MOST_VALUES}${times})`, range, signal));
  const operations = operationsIn(
    await valuesOf(
      `${spans} | ${selection} | count_over_time() by (${[SERVICE, 'name', 'kind', ...SERVERS].join(', ')})`,
      part ?? range,
      signal,
    ),
  );
  const selected = operations.reduce((sum, operation) => sum + operation.selected, 0);
  const each = await Promise.all(
    operations
      .slice(0, overall ? 0 : MOST_OPERATIONS)
      .map(async (operation) => ({ operation, ...(await compare(narrowed(spans, ...operation.conditions))) })),
  );
  const comparable = each.filter(({ others }) => others > 0);
  const compared = comparable.length > 0 || selected === 0 ? comparable : [await compare(spans)];
  return {
    selected,
    operations,
    overall: comparable.length === 0,
    others: compared.reduce((sum, { others }) => sum + others, 0),
    findings: findingsOf(compared, selection),
  };
}

function operationsIn(counts: Series[]): Operation[] {
  const operations = new Map<string, Operation>();
  for (const series of counts) {
    const servers =
      labelOf(series, 'kind') === 'client'
        ? SERVERS.filter((field) => (labelOf(series, field) ?? 'nil') !== 'nil')
        : [];
    const labels = (series.labels ?? []).filter(({ key }) => [SERVICE, 'name', 'kind', ...servers].includes(key));
    const conditions = labels.map((label) => ({ field: label.key, operator: '=', value: labelLiteral(label) ?? '""' }));
    const name = [labelOf(series, 'name'), ...servers.slice(0, 1).map((field) => `→ ${labelOf(series, field)}`)].join(
      ' ',
    );
    const operation = operations.get(JSON.stringify(conditions)) ?? {
      service: labelOf(series, SERVICE) ?? '',
      name,
      conditions,
      selected: 0,
    };
    operations.set(JSON.stringify(conditions), operation);
    operation.selected += Number(series.value ?? 0);
  }
  return [...operations.values()].sort((a, b) => b.selected - a.selected || a.name.localeCompare(b.name));
}

/** The differences of all comparisons, the best explanation first, and each only once. */
export function findingsOf(comparisons: (Comparison & { operation?: Operation })[], selection: string): Finding[] {
  const chosen = tokenize(selection).map(({ text }) => text);
  const most = Math.max(...comparisons.map(({ selected }) => selected));
  const all = comparisons.flatMap(({ differences, ...counts }) =>
    differences
      .filter(({ field, values }) => !chosen.includes(field) && values.length > 0)
      .map((difference): Finding => ({ ...difference, ...counts, duplicates: [] })),
  );
  const isOutcome = ({ field }: Finding) => Number(chosen.includes('status') && OUTCOME.test(field));
  const weight = ({ evidence, selected }: Finding) => evidence * Math.sqrt(selected / most);
  const length = ({ values }: Finding) => values[0]!.text.length;
  const rank = (finding: Finding) => (finding.evidence === 0 ? 2 : isOutcome(finding));
  all.sort((a, b) => rank(a) - rank(b) || weight(b) - weight(a) || b.distance - a.distance || length(a) - length(b));
  const findings: Finding[] = [];
  const known = new Map<string, Finding>();
  for (const finding of all) {
    const { text, selected, others } = finding.values[0]!;
    // The same value in another operation, or another field whose value has exactly the same counts.
    const keys = [
      `${finding.field}=${text}`,
      [isOutcome(finding), selected * finding.selected, others * finding.others, finding.selected]
        .map(Math.round)
        .join(),
    ];
    const first = keys.map((key) => known.get(key)).find(Boolean);
    (first?.duplicates ?? findings).push(finding);
    keys.forEach((key) => known.set(key, first ?? finding));
  }
  return findings;
}
