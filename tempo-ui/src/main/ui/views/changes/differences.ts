import type { FieldValues } from '../../api/changes';
import { fieldName } from '../../api/fields';

import { certainExcess } from '../../parts/shares';

/** A value of a field, and its share among the selected and among the other spans, from 0 to 1. */
export interface Share {
  text: string;
  /** In TraceQL syntax; undefined for values that cannot be compared. */
  literal?: string;
  selected: number;
  others: number;
}

export interface Difference {
  field: string;
  /** How far the values' shares differ: from 0 (equal shares) to 1 (no value in common). */
  distance: number;
  /** The same, but only the statistically significant part. */
  evidence: number;
  values: Share[];
  /** Whether a side has more values than are listed. A share of 0 then only means that the value is rare. */
  hasMore: { selected: boolean; others: boolean };
}

export interface Comparison {
  selected: number;
  others: number;
  differences: Difference[];
}

const NEGLIGIBLE = 0.02;

/** Compares the values of two sets of spans by field, largest difference first. */
export function comparisonOf(first: FieldValues[], second: FieldValues[]): Comparison {
  const fields = [...new Set([...first, ...second].map(({ key }) => key))].map((key) => {
    const [a, b] = [first, second].map((side) => side.find((field) => field.key === key));
    const values = new Map<string, Share>();
    for (const [side, field] of [
      ['selected', a],
      ['others', b],
    ] as const) {
      for (const { value: text, literal, spans } of field?.values ?? []) {
        const share = values.get(literal ?? text) ?? { text, literal: literal ?? undefined, selected: 0, others: 0 };
        values.set(literal ?? text, { ...share, [side]: spans });
      }
    }
    return { key, totals: { selected: a?.spans ?? 0, others: b?.spans ?? 0 }, values: [...values.values()] };
  });
  // The span totals come from fields that all spans have.
  const most = (side: 'selected' | 'others') => Math.max(0, ...fields.map(({ totals }) => totals[side]));
  const [selected, others] = [most('selected'), most('others')];
  const differences = fields.map(({ key, totals, values }): Difference => {
    const shares = values.map((share) => ({
      ...share,
      selected: share.selected / Math.max(1, selected),
      others: share.others / Math.max(1, others),
    }));
    const listed = (side: 'selected' | 'others') => values.reduce((sum, share) => sum + share[side], 0);
    const missing = {
      selected: 1 - totals.selected / Math.max(1, selected),
      others: 1 - totals.others / Math.max(1, others),
    };
    const absent = Math.abs(missing.selected - missing.others);
    return {
      field: quoted(key),
      distance: (absent + shares.reduce((sum, share) => sum + Math.abs(share.selected - share.others), 0)) / 2,
      evidence: [...shares, missing].reduce((sum, share) => sum + excess(share, selected, others), 0),
      hasMore: {
        selected: listed('selected') < totals.selected,
        others: listed('others') < totals.others,
      },
      // Values typical of the selected spans come first.
      values: shares.sort((a, b) => b.selected - b.others - (a.selected - a.others)),
    };
  });
  return {
    selected,
    others,
    differences: differences
      .filter(({ distance }) => distance > NEGLIGIBLE)
      .sort((a, b) => b.evidence - a.evidence || b.distance - a.distance),
  };
}

/**
 * A lower bound on how much more frequent a value is among the selected spans. Without it, ids and ports would differ
 * most.
 */
function excess(share: { selected: number; others: number }, selected: number, others: number): number {
  const least = certainExcess({ share: share.selected, size: selected }, { share: share.others, size: others });
  return least > NEGLIGIBLE ? least : 0;
}

function quoted(key: string): string {
  const [, scope, name] = /^(span|resource|event|link|instrumentation)\.([^]*)$/.exec(key) ?? [];
  return scope && name ? fieldName(scope, name) : key;
}
