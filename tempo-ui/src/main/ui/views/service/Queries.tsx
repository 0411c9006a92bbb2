import type { Edge } from '../../api/map';
import { Problem } from '../../parts/Parts';
import { serviceCondition } from '../../parts/services';
import { inTracesOf } from '../../query/combine';
import { conditionText } from '../../query/conditions';
import { useAnswer } from '../../state/answer';
import { reportEstimate } from '../../state/work';
import { groupsOf, ORDERS } from '../explore/groups';
import { GroupTable } from '../explore/GroupTable';
import type { PartProps } from './part';

const MOST = 10;
/** In a large range, more calls than this are estimated from a sample. */
const MOST_COUNTED = 100_000;

/** The attributes by which the server recognizes a call to a database. */
const SYSTEMS = ['db.system.name', 'db.system', 'jdbc.datasource.driver'];
const STATEMENTS = ['db.query.text', 'db.statement', 'sql.query'];

interface Props extends Omit<PartProps, 'spans'> {
  /** The edges from the service to databases. */
  calls: Edge[];
  /** Whether the range is too large to scan its spans. */
  isLarge: boolean;
}

/**
 * No index has the field that the conditions of edges test. So a large range takes the client spans that name a
 * database system, which indexes have. A call then counts twice if two libraries have each made such a span.
 */
function conditionOf(calls: Edge[], isLarge: boolean): string {
  if (!isLarge) {
    return calls.map(({ condition }) => `(${condition})`).join(' || ');
  }
  const lacksSystem = calls.some(({ to }) => /^database:\S+$/.test(to));
  const keys = lacksSystem ? [...SYSTEMS, ...STATEMENTS] : SYSTEMS;
  return `kind = client && (${keys.map((key) => `span.${key} != nil`).join(' || ')})`;
}

/** The database queries of a service in the traces that match, by statement. */
export function Queries({ service, calls, isLarge, range, view }: Props) {
  const queries = inTracesOf(
    view.q ?? '',
    `${conditionText(serviceCondition(service))} && (${conditionOf(calls, isLarge)})`,
  );
  const isSampled = isLarge && calls.reduce((sum, edge) => sum + edge.calls, 0) > MOST_COUNTED;
  const sample = isSampled ? { hasFailures: calls.some(({ failed }) => failed > 0) } : undefined;
  const { value, failure } = useAnswer(
    async (signal) => {
      if (isLarge) {
        reportEstimate(signal);
      }
      const { groups } = await groupsOf(queries, 'name', range, signal, sample);
      return { range, groups: await groups(signal) };
    },
    [range],
    { key: ['queries', queries, isSampled, sample?.hasFailures] },
  );
  const order = ORDERS[view.order ?? ''] ? view.order! : 'count';
  const groups = [...(value?.groups ?? [])].sort((a, b) => ORDERS[order]!(b) - ORDERS[order]!(a));
  return (
    <section class="groups queries">
      <h3>
        Queries {groups.length > MOST && <small class="hint">{`The first ${MOST} of ${groups.length}`}</small>}{' '}
        {isLarge && (
          <small class="hint">
            {isSampled
              ? 'Estimated from a sample of the client spans that name a database. Rare queries may be missing, unless they failed.'
              : 'Counted from all client spans that name a database.'}
          </small>
        )}
      </h3>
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
