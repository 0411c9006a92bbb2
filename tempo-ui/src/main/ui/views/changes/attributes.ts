import type { CallNode, Changes, Sides } from '../../api/changes';
import { valuesOf } from '../../api/metrics';
import { conditionsOf, conditionText, operationConditions, type Condition } from '../../query/conditions';
import { inTracesOf } from '../../query/spanFilters';
import { wordsOf } from '../../query/tokens';
import { comparisonOf, type Comparison, type Difference } from './differences';

export interface Operation {
  service: string;
  name: string;
  /** Select its spans. */
  conditions: Condition[];
}

/** An attribute of one operation in which the two sides differ. */
export interface AttributeDifference extends Difference {
  operation: Operation;
  /** How many spans were compared. */
  selected: number;
  others: number;
  /** Whether it may explain something: it is no chance, no outcome, and no id of a thread or the like. */
  isTelling: boolean;
  /** Those that say the same. */
  duplicates: AttributeDifference[];
}

const MOST_FINDINGS = 3;
const MOST_OPERATIONS = 6;
/** A value that is not among this many most frequent values of a side has a share of at most 2%. */
const MOST_VALUES = 50;
/** Of a side with many more traces, a subset is compared, so that the cost does not grow with the range. */
const ENOUGH_TRACES = 10_000;
/** An operation with fewer spans in that subset is compared again, in more traces. */
const RARE = { spans: 30, traces: 100_000 };

/** Many values are compared, so that a few differ by chance despite the test of each. */
export const LEAST_EVIDENCE = 0.05;

/** Fields that describe how a span went. They tell the sides apart perfectly, but explain nothing. */
const OUTCOME =
  /^(span:|trace:)?(status|statusMessage|childCount)$|status_code|^span\.(error|exception|http\.response)\b|^event[:.]/;
/** Fields that differ between any two times or processes, and those that the tree of calls shows. */
const INCIDENTAL = /\b(thread\.(id|name)|pid|parent_pid|port)$|^instrumentation[:.]|^(trace:)?root/;
/** Of fields that say the same, the first kind that matches leads. Fields outside of the conventions are the user's own. */
const PREFERRED = [
  /^resource\.service\.version$/,
  /^resource\.(k8s\.pod|host)\.name$/,
  /^(span|resource)\.(?!(http|url|net|network|server|client|db|rpc|messaging|code|process|container|os|host|k8s|service|telemetry|user_agent)\.)/,
];

/** The operations of the first findings with the entry spans above them, which have the request's parameters; else the busiest roots. */
function operationsOf({ findings, tree }: Changes): Operation[] {
  const nodes = new Map(tree.map((node) => [node.id, node]));
  const operations = new Map<string, Operation>();
  const add = ({ service, operation: name, current, baseline }: CallNode, filter = '') => {
    const key = `${service}\n${name}`;
    if (current && baseline && !operations.has(key)) {
      const own = conditionsOf(filter)?.filter(({ field }) => field !== 'status');
      operations.set(key, { service, name, conditions: own?.length ? own : operationConditions(service, name) });
    }
  };
  // Beside a real change, the attributes of what is always so would be a false lead.
  const leading = findings[0]?.usual ? findings : findings.filter(({ usual }) => !usual);
  for (const finding of leading.slice(0, MOST_FINDINGS)) {
    const first = nodes.get(finding.nodes[0] ?? -1);
    for (let node = first; node; node = nodes.get(node.parent ?? -1)) {
      const parent = nodes.get(node.parent ?? -1);
      if (node === first || !parent || (node.service === first!.service && parent.service !== node.service)) {
        add(node, node === first ? finding.query : '');
      }
    }
  }
  if (operations.size === 0) {
    tree.filter(({ depth }) => depth === 0).forEach((root) => add(root));
  }
  return [...operations.values()].slice(0, MOST_OPERATIONS);
}

/**
 * Compares the spans of each operation on the two sides. Among all spans, the name and the fields correlated with it
 * would differ most, which the findings already say.
 *
 * @param overlap whether the baseline contains the current side
 */
export async function attributesOf(
  sides: Sides,
  overlap: boolean,
  changes: Changes,
  signal: AbortSignal,
  show: (interim: AttributeDifference[]) => void,
): Promise<AttributeDifference[]> {
  const hintsOf = (side: keyof Sides, traces: number) => {
    // The current side can be taken out of the baseline only if both have the same subset.
    const { current, baseline } = changes;
    const share =
      traces / (overlap ? Math.min(current.storedTraces, baseline.storedTraces) : changes[side].storedTraces);
    return share < 0.5 ? ` with (subset=${share.toFixed(9)})` : '';
  };
  const compare = async (operation: Operation, traces: number) => {
    const spans = operation.conditions.map(conditionText).join(' && ');
    const count = (side: keyof Sides) =>
      valuesOf(
        `${inTracesOf(sides[side].query, spans)} | compare({ true }, ${MOST_VALUES})${hintsOf(side, traces)}`,
        sides[side].range,
        signal,
      );
    return { operation, ...comparisonOf(...(await Promise.all([count('current'), count('baseline')])), overlap) };
  };
  const compareEnough = async (operation: Operation) => {
    const first = await compare(operation, ENOUGH_TRACES);
    const isRare = (side: keyof Sides, spans: number) => spans < RARE.spans && hintsOf(side, ENOUGH_TRACES) !== '';
    return isRare('current', first.selected) || isRare('baseline', first.others)
      ? compare(operation, RARE.traces)
      : first;
  };
  const [current, baseline] = [sides.current, sides.baseline].map(({ query }) =>
    wordsOf(query).map(({ text }) => text),
  );
  const chosen = current!.filter((word) => !baseline!.includes(word));
  const comparisons = [];
  // One after the other, so that the operation of the first finding does not wait for the rest.
  for (const operation of operationsOf(changes)) {
    comparisons.push(await compareEnough(operation));
    show(ranked(comparisons, chosen));
  }
  return ranked(comparisons, chosen);
}

/**
 * The differences of all comparisons, the best explanation first, and each only once.
 *
 * @param chosen fields by which the user has chosen the sides
 */
export function ranked(
  comparisons: (Comparison & { operation: Operation })[],
  chosen: string[],
): AttributeDifference[] {
  const rank = ({ field, evidence }: Difference) =>
    evidence < LEAST_EVIDENCE ? 3 : INCIDENTAL.test(field) ? 2 : Number(OUTCOME.test(field));
  const all = comparisons
    .filter(({ selected, others }) => selected > 0 && others > 0)
    .flatMap(({ differences, ...counts }) =>
      differences
        .filter(({ field, values }) => !chosen.includes(field) && values.length > 0)
        .map((difference): AttributeDifference => ({
          ...difference,
          ...counts,
          isTelling: rank(difference) === 0,
          duplicates: [],
        })),
    );
  const preference = ({ field }: Difference) =>
    PREFERRED.length - [...PREFERRED, /^/].findIndex((kind) => kind.test(field));
  const weight = (one: Difference) => one.evidence * (1 + 0.1 * preference(one));
  const length = ({ values }: Difference) => values[0]!.text.length;
  all.sort((a, b) => rank(a) - rank(b) || weight(b) - weight(a) || b.distance - a.distance || length(a) - length(b));
  const distinct: AttributeDifference[] = [];
  const known = new Map<string, AttributeDifference>();
  for (const one of all) {
    const { text, selected, others } = one.values[0]!;
    // The same value in another operation, or another field whose value has exactly the same counts.
    const keys = [
      `${one.field}=${text}`,
      [rank(one), selected * one.selected, others * one.others, one.selected].map(Math.round).join(),
    ];
    const first = keys.map((key) => known.get(key)).find(Boolean);
    (first?.duplicates ?? distinct).push(one);
    keys.forEach((key) => known.set(key, first ?? one));
  }
  return distinct;
}
