import { useState } from 'preact/hooks';

import { instantOf, unitOf, type Unit } from '../../api/metrics';
import { measurable, serverSettings } from '../../api/server';
import { isWeighted } from '../../api/traffic';
import { visible } from '../../api/values';
import type { Table } from '../../parts/csv';
import { DownloadCsv } from '../../parts/DownloadCsv';
import { about, amount } from '../../parts/format';
import { Loading, OnlyTheLast, Problem } from '../../parts/Parts';
import { useAnswer, type Answer } from '../../state/answer';
import type { Range } from '../../state/range';
import { change, useView } from '../../state/url';
import { hintOf, isSampled, orderOf, sorted, totalsOf } from './totals';

const MOST = 50;
/** An objective such as 99.95% needs more digits than a chart shows. */
const PRECISE = new Intl.NumberFormat('en', { maximumSignificantDigits: 6 });

/** The value of each series of a metrics query over the whole range. */
export function TotalsTable({ query, range, after }: { query: string; range: Range; after: Answer<unknown> }) {
  const { sort } = useView();
  const [showsAll, setShowsAll] = useState(false);
  const { value, failure, running } = useAnswer((signal) => load(query, range, signal), [range], {
    key: ['instant', query],
    after,
  });
  if (failure !== undefined) {
    return <Problem failure={failure} />;
  }
  if (!value) {
    return running ? <Loading text="Counting …" /> : null;
  }
  const { columns, unit, isEstimate } = value;
  const order = orderOf(sort, columns);
  const rows = sorted(value.rows, order);
  const heading = (column: number, text: string) => {
    const isCurrent = column === order.column;
    const descends = isCurrent ? !order.isDescending : column < 0;
    return (
      <th
        scope="col"
        class={column < 0 ? undefined : 'label'}
        aria-sort={isCurrent ? (order.isDescending ? 'descending' : 'ascending') : undefined}
      >
        <button
          type="button"
          onClick={() => change({ sort: (descends ? '-' : '') + (columns[column] ?? 'value') }, true)}
        >
          {visible(text)}
        </button>
      </th>
    );
  };
  const csv = (): Table => [
    [...columns, unit === 'count' ? 'value' : `value_${unit.replace(' ', '_')}`, 'estimated'],
    ...rows.map((row) => [...row.labels, row.value, isEstimate]),
  ];
  return (
    <div class={running ? 'groups older' : 'groups'}>
      {rows.length === 0 ? (
        <p class="hint">The query has no series in this time range.</p>
      ) : (
        <>
          <table>
            <thead>
              <tr>
                {columns.map((text, column) => heading(column, text))}
                {heading(-1, 'Over the whole range')}
              </tr>
            </thead>
            <tbody>
              {rows.slice(0, showsAll ? undefined : MOST).map((row) => (
                <tr>
                  {row.labels.map((text) => (
                    <td class="label">{text === undefined ? <em>without</em> : visible(text) || <em>empty</em>}</td>
                  ))}
                  <td>{about(isEstimate, valueText(row.value, unit))}</td>
                </tr>
              ))}
            </tbody>
          </table>
          {rows.length > MOST && !showsAll && (
            <button
              type="button"
              onClick={() => setShowsAll(true)}
            >{`Show all ${rows.length.toLocaleString('en')}`}</button>
          )}
          <DownloadCsv name="totals" table={csv} isPartial={value.isPartial} />
        </>
      )}
      <OnlyTheLast length={value.only} />
    </div>
  );
}

async function load(query: string, range: Range, signal: AbortSignal) {
  const { range: covered, only } = await measurable(range);
  const hint = hintOf(query, 'extrapolate');
  const extrapolates = hint ? hint === 'true' : (await serverSettings()).extrapolates;
  const [answer, hasWeights] = await Promise.all([
    instantOf(query, covered, signal),
    extrapolates && isWeighted(signal),
  ]);
  return {
    ...totalsOf(answer.series ?? []),
    unit: unitOf(query),
    only,
    isEstimate: Boolean(hasWeights) || isSampled(query, answer),
    isPartial: answer.status === 'PARTIAL' || only !== undefined,
  };
}

function valueText(value: number, unit: Unit): string {
  if (unit !== 'count') {
    return amount(value, unit);
  }
  return Math.abs(value) >= 1e5 ? Math.round(value).toLocaleString('en') : PRECISE.format(value);
}
