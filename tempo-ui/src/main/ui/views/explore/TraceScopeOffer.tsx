import { onOtherSpan } from '../../api/fields';
import { tracesOf } from '../../api/search';
import { visible } from '../../api/values';
import { alsoWith } from '../../query/spanFilters';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { linkChoosing } from '../../state/url';
import type { Group } from './groups';

interface Props {
  /** The query for the spans that are counted. */
  spans: string;
  by: string;
  groups: Group[];
  range: Range;
}

/** Offers to group by the trace's attribute, if most spans lack it but some of their traces have it. */
export function TraceScopeOffer({ spans, by, groups, range }: Props) {
  const ofTrace = onOtherSpan('trace.', by);
  const sum = (some: Group[]) => some.reduce((total, group) => total + group.spans, 0);
  const mostlyLacks =
    /^(span|resource)?\./.test(by) && 2 * sum(groups.filter(({ name }) => name === undefined)) > sum(groups);
  const { value: helps } = useAnswer(
    async (signal) => {
      const query = alsoWith(spans, `${by} = nil && ${ofTrace} != nil`);
      return mostlyLacks && (await tracesOf({ query, range, limit: 1 }, signal)).length > 0;
    },
    [],
    { key: ['trace scope', spans, by, mostlyLacks], inBackground: true },
  );
  return mostlyLacks && helps ? (
    <p class="hint offer" role="status">
      {visible(`Most of these spans lack ${by}, but other spans of their traces have it. `)}
      <a href={linkChoosing({ by: ofTrace })}>{visible(`Group by ${ofTrace}`)}</a>
    </p>
  ) : null;
}
