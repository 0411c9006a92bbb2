import { useState } from 'preact/hooks';

import { stepOf } from '../../api/metrics';
import { SERVICE } from '../../api/releases';
import { fieldNames } from '../../api/tags';
import { visible } from '../../api/values';
import { hue } from '../../parts/colour';
import type { Table } from '../../parts/csv';
import { DownloadCsv } from '../../parts/DownloadCsv';
import { about, amount, count, duration, failedText } from '../../parts/format';
import { Service } from '../../parts/Parts';
import { serviceLink } from '../../parts/services';
import { narrowed } from '../../query/conditions';
import { atLeast } from '../../query/selection';
import { failedAmong, selecting } from '../../query/spanFilters';
import { useAnswer } from '../../state/answer';
import { latestOf, type Range } from '../../state/range';
import { change, linkChoosing, linkTo, type View } from '../../state/url';
import { queryFor, type Group } from './groups';

const COMMON: Record<string, string> = {
  [SERVICE]: 'Service',
  name: 'Operation',
  kind: 'Kind',
  status: 'Status',
  statusMessage: 'Status message',
};
const NOT_FOR_GROUPS =
  /^(event|link|instrumentation)\.|^(trace|span|event|link|instrumentation):|uration$|^nestedSet|^root/;
const MOST = 50;
const ROUNDED = { maximumSignificantDigits: 2 };

/** Chooses the field of the groups, and which spans count. */
export function GroupChoices({ view, by, of, range }: { view: View; by: string; of: string; range: Range }) {
  // Listing the names reads all attributes of recent spans, which takes longer than the rest of the page.
  const [isWanted, setWanted] = useState(false);
  const want = () => setWanted(true);
  const { value: names = [], running } = useAnswer(
    async () => (isWanted ? fieldNames(view.q ?? '', range) : []),
    [isWanted, view.q],
  );
  const others = names.filter((name) => !COMMON[name] && !NOT_FOR_GROUPS.test(name));
  return (
    <header>
      <label>
        <span>By</span>{' '}
        <select
          value={by}
          onPointerEnter={want}
          onFocus={want}
          onChange={(event) => change({ by: event.currentTarget.value })}
        >
          {Object.entries(COMMON).map(([value, label]) => (
            <option value={value}>{label}</option>
          ))}
          {!COMMON[by] && !others.includes(by) && <option value={by}>{by}</option>}
          <optgroup label="Attributes">
            {running && <option disabled>Loading …</option>}
            {others.map((name) => (
              <option value={name}>{visible(name)}</option>
            ))}
          </optgroup>
        </select>
      </label>
      <label>
        <span>Count</span>{' '}
        <select value={of} onChange={(event) => change({ of: event.currentTarget.value })}>
          <option value="requests">served requests</option>
          <option value="spans">all spans</option>
        </select>
      </label>
      <p class="hint">A request counts once in each service that serves it.</p>
    </header>
  );
}

interface Props {
  view: View;
  groups: Group[];
  by: string;
  order: string;
  /** The query for the spans that are counted, and the heading for their number. */
  spans: string;
  noun: string;
  /** The range of the groups' steps. */
  range: Range;
}

/** The figures of each group; a row links to its spans. */
export function GroupTable(props: Props) {
  const { groups, by, order, noun, range } = props;
  const [all, setAll] = useState(false);
  const most = groups.reduce((largest, { spans }) => Math.max(largest, spans), 1);
  const head = (key: string, text: string, title?: string) => (
    <th scope="col" aria-sort={order === key ? 'descending' : undefined}>
      <button type="button" title={title} onClick={() => change({ order: key === 'count' ? undefined : key }, true)}>
        {text}
      </button>
    </th>
  );
  return (
    <>
      <table>
        <thead>
          <tr>
            <th scope="col">{COMMON[by] ?? visible(by)}</th>
            {head('count', noun)}
            {head('errors', 'Errors')}
            {head('p50', 'p50')}
            {head('p95', 'p95')}
            {head('p99', 'p99')}
            <th scope="col" class="history" aria-hidden="true">
              p95 and errors over time
            </th>
            {head(
              'change',
              'Change',
              `The last ${duration(1e9 * (range.end - latestOf(range).start))} against the time before`,
            )}
          </tr>
        </thead>
        <tbody>
          {groups.slice(0, all ? undefined : MOST).map((group) => (
            <Row
              key={`${group.service} ${group.conditions?.at(-1)?.value ?? group.name}`}
              {...props}
              group={group}
              most={most}
            />
          ))}
        </tbody>
      </table>
      {groups.length > MOST && !all && (
        <button type="button" onClick={() => setAll(true)}>{`Show all ${groups.length.toLocaleString('en')}`}</button>
      )}
      <DownloadCsv name="groups" table={() => tableOf(props)} />
    </>
  );
}

function tableOf({ groups, by, noun }: Props): Table {
  return [
    ['service_name', by, noun.toLowerCase(), 'errors', 'p50_ms', 'p95_ms', 'p99_ms', 'estimated'],
    ...groups.map(({ service, name, spans, failed, quantiles, estimated = false }) => [
      service,
      name,
      spans,
      failed,
      // As in the table, a group that the sample lacks has no durations.
      ...quantiles.map((seconds) => (estimated && seconds === 0 ? undefined : Math.round(seconds * 1e6) / 1e3)),
      estimated,
    ]),
  ];
}

function Row({ view, by, spans, range, groups, group, most }: Props & { group: Group; most: number }) {
  const inside = queryFor(group, selecting(view.q ?? ''));
  const counted = queryFor(group, spans);
  const link = (to: View | undefined | '', title: string, text: string, look?: string) =>
    to ? (
      <a class={look} href={linkTo(to)} title={title}>
        {text}
      </a>
    ) : (
      <span class={look}>{text}</span>
    );
  // A number that was sent as text has a row of its own.
  const literal = group.conditions?.at(-1)?.value ?? '';
  const isTwin =
    /^"(-?[\d.]+|true|false)"$/.test(literal) &&
    groups.some((one) => one !== group && one.name === group.name && one.service === group.service);
  const blank = <em>{by === SERVICE ? 'unnamed' : 'empty'}</em>;
  const name = group.name === undefined ? <em>without</em> : visible(isTwin ? literal : group.name) || blank;
  const isOfService = view.p === 'service';
  const [target, title] =
    by === SERVICE && group.service
      ? [serviceLink(group.service, view), 'Open the page of this service']
      : isOfService
        ? [linkTo({ ...times(view), q: counted }), 'Show its traces']
        : [linkChoosing({ q: inside, by: undefined }), 'Show only these'];
  const total = about(group.estimated, group.spans.toLocaleString('en', group.estimated ? ROUNDED : {}));
  const failed = failedText(group.failed, group.spans);
  return (
    <tr
      class={group.service === undefined ? '' : 'of-service'}
      style={group.service === undefined ? undefined : hue(group.service)}
    >
      <th scope="row">
        {by === 'name' && !isOfService && <Service name={group.service || 'unnamed'} />}
        {inside ? (
          <a class={by === SERVICE ? 'service' : ''} href={target} title={title}>
            {name}
          </a>
        ) : (
          name
        )}
      </th>
      <td class="rate">
        <i style={{ width: `${(100 * group.spans) / most}%` }} aria-hidden="true" />
        {link(counted && { ...times(view), q: counted }, 'Show their traces', total)}
      </td>
      <td>
        {group.failed > 0 ? (
          link(
            counted && { ...times(view), q: narrowed(counted, failedAmong(counted)) },
            `Show traces with ${count(group.failed, 'error')}`,
            failed,
            'wrongs',
          )
        ) : (
          <span class="none">{failed}</span>
        )}
      </td>
      {group.quantiles.map((seconds) => (
        <td>
          {link(
            counted && { ...times(view), q: narrowed(counted, atLeast(seconds)) },
            'Show those that took this long or longer',
            group.estimated && seconds === 0 ? '' : amount(seconds, 'seconds'),
          )}
        </td>
      ))}
      <td class="history" aria-hidden="true">
        <History group={group} range={range} />
      </td>
      <td>
        {group.change &&
          link(
            { p: 'changes', against: 'before', q: inside, start: String(range.start), end: String(range.end) },
            'What changed?',
            group.change.text.replace(/(?<=\d) (?=\p{L})/gu, '\u00a0'),
            group.change.isWorse ? 'worse' : 'none',
          )}
      </td>
    </tr>
  );
}

/** A line for p95, and below it a bar for the share of errors in each step. */
function History({ group, range }: { group: Group; range: Range }) {
  const step = stepOf(range);
  const points = [...group.steps]
    .filter(([, { p95 }]) => p95 > 0)
    .map(([end, figures]) => ({ at: end / 1000 - range.start, ...figures }))
    .sort((a, b) => a.at - b.at);
  const highest = Math.max(...points.map(({ p95 }) => p95));
  return (
    <svg viewBox={`0 0 ${range.end - range.start} 100`} preserveAspectRatio="none">
      {points
        .filter(({ failing }) => failing > 0)
        .map(({ at, rate, failing }) => (
          <rect x={at - step} width={0.8 * step} y={92 - (30 * failing) / rate} height={100} />
        ))}
      <polyline
        points={points.map(({ at, p95 }) => `${at - step / 2},${(56 - (52 * p95) / highest).toFixed(1)}`).join(' ')}
      />
    </svg>
  );
}

function times({ since, start, end }: View): View {
  return { since, start, end };
}
