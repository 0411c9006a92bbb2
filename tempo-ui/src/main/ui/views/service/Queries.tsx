import { Problem } from '../../parts/Parts';
import { alsoWith } from '../../query/spanFilters';
import { useAnswer } from '../../state/answer';
import { groupsOf, ORDERS } from '../explore/groups';
import { GroupTable } from '../explore/GroupTable';
import type { PartProps } from './part';

const MOST = 10;

/** The database queries of a service, by statement. `calls` are the conditions of its edges to databases. */
export function Queries({ spans, calls, range, view }: Omit<PartProps, 'service'> & { calls: string[] }) {
  const queries = alsoWith(spans, calls.map((condition) => `(${condition})`).join(' || '));
  const { value, failure } = useAnswer(
    async (signal) => ({ range, groups: await groupsOf(queries, 'name', range, signal) }),
    [queries, range, view.tenant],
  );
  const order = ORDERS[view.order ?? ''] ? view.order! : 'count';
  const groups = [...(value?.groups ?? [])].sort((a, b) => ORDERS[order]!(b) - ORDERS[order]!(a));
  return (
    <section class="groups queries">
      <h3>Queries {groups.length > MOST && <small class="hint">{`The first ${MOST} of ${groups.length}`}</small>}</h3>
      {failure !== undefined && <Problem failure={failure} part="No queries" />}
      {value && (
        <GroupTable
          view={{ ...view, q: queries }}
          groups={groups.slice(0, MOST)}
          by="name"
          order={order}
          spans={queries}
          noun="Calls"
          range={value.range}
        />
      )}
    </section>
  );
}
