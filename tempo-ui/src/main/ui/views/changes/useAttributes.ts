import { useMemo } from 'preact/hooks';

import { changedAttributesOf, type ChangedAttributes, type Changes, type Finding, type Sides } from '../../api/changes';
import { useAnswer, type Answer } from '../../state/answer';
import type { Key } from '../../state/cache';
import { byClock } from '../../state/clock';

/** Two sides, and how they differ. */
export interface Compared {
  sides: Sides;
  changes: Changes;
}

/** Whether both sides have traces. */
export function isComparable({ current, baseline }: Changes): boolean {
  return current.sample.traces > 0 && baseline.sample.traces > 0;
}

/**
 * Loads the attributes that a comparison lacks. The value is the comparison with them, or as it was until they arrive.
 */
export function useAttributes(after: Answer<Compared | undefined>, key: Key): Answer<Compared> {
  const compared = after.value;
  const lacking = compared?.changes.attributePlan && isComparable(compared.changes) ? compared : undefined;
  const { value, failure, running } = useAnswer(
    async (signal) =>
      lacking && {
        of: lacking.changes,
        attributes: await changedAttributesOf(lacking.sides, lacking.changes.attributePlan!, signal),
      },
    [lacking],
    { key: ['attributes', ...key], after },
  );
  // When the clock moves the range, the attributes stay until the next ones arrive.
  const isByClock = useMemo(byClock, [lacking]);
  const merged = useMemo(() => {
    const changes =
      lacking && value && (value.of === lacking.changes || isByClock) && withAttributes(lacking.changes, value);
    return changes ? { ...lacking, changes } : undefined;
  }, [lacking, value]);
  return {
    value: merged ?? compared,
    failure: lacking && failure,
    running: lacking !== undefined && !merged && (running || failure === undefined),
  };
}

/**
 * Adds the attributes that were read for a comparison, which may be an earlier one. Undefined if that had another first
 * finding, as before a new incident: its attributes would mislead.
 */
export function withAttributes(
  changes: Changes,
  { of, attributes }: { of: Changes; attributes: ChangedAttributes },
): Changes | undefined {
  if (!isSame(changes.findings[0], of.findings[0])) {
    return undefined;
  }
  return {
    ...changes,
    findings: changes.findings.map((finding) => ({
      ...finding,
      shared: attributes.shared[of.findings.findIndex((other) => isSame(finding, other))] ?? [],
    })),
    values: attributes.values,
    attributePlan: undefined,
    warnings: [...new Set([...changes.warnings, ...attributes.warnings])],
  };
}

function isSame(a?: Finding, b?: Finding): boolean {
  return a?.query === b?.query && a?.kind === b?.kind;
}
