import { useState } from 'preact/hooks';

import type { Changes, Sides } from '../../api/changes';
import { count, shortened } from '../../parts/format';
import { Problem } from '../../parts/Parts';
import { ShareCard, withoutScope } from '../../parts/ShareCard';
import { queryOf } from '../../query/conditions';
import { useAnswer } from '../../state/answer';
import { linkTo, type View } from '../../state/url';
import { attributesOf, LEAST_EVIDENCE, type AttributeDifference } from './attributes';

const AT_FIRST = 6;
const MOST = 60;
const MOST_DUPLICATES = 3;

interface Props {
  changes: Changes;
  sides: Sides;
  /** Whether the baseline contains the current side. */
  overlap: boolean;
  view: View;
}

/** The attributes in which the two sides differ, in the operations that changed. */
export function DifferingAttributes({ changes, sides, overlap, view }: Props) {
  const [all, setAll] = useState(false);
  const { value, failure, running, isInterim } = useAnswer<AttributeDifference[]>(
    (signal, show) => attributesOf(sides, overlap, changes, signal, show),
    [changes],
  );
  const found = value?.slice(0, MOST) ?? [];
  const shown = all ? found : found.filter(({ isTelling }) => isTelling).slice(0, AT_FIRST);
  return (
    <section class={running && !isInterim ? 'attributes older' : 'attributes'}>
      <h2>Attributes that differ</h2>
      {failure !== undefined && <Problem failure={failure} part="Not compared" />}
      {failure === undefined && (running || shown.length === 0) && (
        <p class="hint">
          {running ? 'Comparing …' : 'No attribute sets the two sides apart, beyond chance and the outcome itself.'}
        </p>
      )}
      <div class="differences">
        {shown.map((difference) => (
          <Card difference={difference} view={view} />
        ))}
      </div>
      {found.length > shown.length && (
        <button
          type="button"
          onClick={() => setAll(true)}
        >{`Show ${count(found.length - shown.length, 'more field')}`}</button>
      )}
    </section>
  );
}

function Card({ difference, view: { since, start, end } }: { difference: AttributeDifference; view: View }) {
  const { field, values, evidence, hasMore, operation, selected, others, duplicates } = difference;
  const likewise = [
    ...new Set(
      duplicates
        .filter((one) => one.field !== field)
        .map((one) => `${withoutScope(one.field)} = ${shortened(one.values[0]!.text, 40)}`),
    ),
  ];
  const search = (value: string) =>
    linkTo({ since, start, end, q: queryOf([...operation.conditions, { field, operator: '=', value }]) });
  return (
    <ShareCard
      title={withoutScope(field)}
      mark={evidence < LEAST_EVIDENCE ? 'may be chance' : undefined}
      notes={[
        `${operation.service} ${shortened(operation.name, 48)} · ${selected.toLocaleString('en')} against ${count(others, 'span')}`,
        ...(likewise.length > 0
          ? [
              `Likewise ${likewise.slice(0, MOST_DUPLICATES).join(', ')}${likewise.length > MOST_DUPLICATES ? `, and ${likewise.length - MOST_DUPLICATES} more` : ''}`,
            ]
          : []),
      ]}
      values={values.map((share) => ({ ...share, link: share.literal && search(share.literal) }))}
      hasMore={hasMore}
    />
  );
}
