import { useMemo } from 'preact/hooks';

import { changesOf, type Changes, type Sides } from '../../api/changes';
import { useAnswer, type Answer } from '../../state/answer';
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
export function useAttributes(compared: Compared | undefined): Answer<Compared> {
  const lacking = compared?.changes.attributesOmitted && isComparable(compared.changes) ? compared : undefined;
  const { value, failure, running } = useAnswer(
    async (signal) => lacking && { of: lacking, full: await changesOf(lacking.sides, signal, true) },
    [lacking],
  );
  // When the clock moves the range, the attributes stay until the next ones arrive.
  const isByClock = useMemo(byClock, [lacking]);
  const full = lacking && (value?.of === lacking || isByClock) ? value?.full : undefined;
  const merged = useMemo(
    () => (compared && full ? { ...compared, changes: withAttributes(compared.changes, full) } : compared),
    [compared, full],
  );
  return {
    value: merged,
    failure: lacking && failure,
    running: lacking !== undefined && !full && (running || failure === undefined),
  };
}

/** The findings stay as they were read, although spans may have arrived between the two responses. */
function withAttributes(changes: Changes, full: Changes): Changes {
  return {
    ...changes,
    findings: changes.findings.map((finding) => ({
      ...finding,
      shared: full.findings.find(({ query, kind }) => query === finding.query && kind === finding.kind)?.shared ?? [],
    })),
    values: full.values,
    attributesOmitted: false,
    warnings: [...new Set([...changes.warnings, ...full.warnings])],
  };
}
