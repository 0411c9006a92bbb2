import { useState } from 'preact/hooks';

import { valuesOf } from '../../api/metrics';
import { interpret } from '../../api/text';
import { visible } from '../../api/values';
import { amount, count, shortened, time } from '../../parts/format';
import { Problem, Service } from '../../parts/Parts';
import { narrowed } from '../../query/conditions';
import { selecting } from '../../query/spanFilters';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { change, linkTo, type View } from '../../state/url';
import { explain, MOST_OPERATIONS, type Finding } from './explanation';

const ERRORS = '{ status = error }';
const SHOWN = 5;
const FIELDS = 12;

/** How some of the spans of a query differ from its other spans. */
export function Explain({ view, range }: { view: View; range: Range }) {
  const spans = selecting(view.q ?? '');
  const selection = view.sel || ERRORS;
  const [from, to] = [Number(view.selstart), Number(view.selend)];
  const part = from > 0 && to > from ? { start: Math.floor(from), end: Math.ceil(to) } : undefined;
  const [all, setAll] = useState(false);
  const overall = view.like === 'all';
  const { value, failure, running } = useAnswer(
    (signal) => explain({ spans, selection, part, overall }, range, signal),
    [spans, selection, view.selstart, view.selend, overall, range, view.tenant],
  );
  const slowest = async () => {
    const [p95] = await valuesOf(`${spans} | quantile_over_time(duration, .95)`, range);
    change({
      sel: `{ duration > ${Math.ceil(Number(p95?.value ?? 0) * 1e6)}us }`,
      selstart: undefined,
      selend: undefined,
    });
  };
  const findings = value?.findings ?? [];
  return (
    <section class="explain">
      <form
        class="selection"
        onSubmit={async (event) => {
          event.preventDefault();
          const typed = String(new FormData(event.currentTarget).get('sel'));
          change({ sel: (await interpret(typed, range)).query });
        }}
      >
        <label>
          Compare <input key={selection} name="sel" defaultValue={selection} spellcheck={false} />
        </label>
        {part && (
          <span class="chip">
            {`${time(part.start * 1000)} – ${time(part.end * 1000)}`}
            <button
              type="button"
              aria-label="Compare the whole time"
              onClick={() => change({ selstart: undefined, selend: undefined })}
            >
              ×
            </button>
          </span>
        )}
        <label>
          with
          <select value={view.like ?? ''} onChange={(event) => change({ like: event.currentTarget.value })}>
            <option value="">others of the same operation</option>
            <option value="all">all other spans</option>
          </select>
        </label>
        <button
          type="button"
          class="quiet"
          onClick={() => change({ sel: undefined, selstart: undefined, selend: undefined })}
        >
          Errors
        </button>
        <button type="button" class="quiet" onClick={() => void slowest().catch(() => {})}>
          Slowest 5%
        </button>
      </form>
      {failure !== undefined && <Problem failure={failure} />}
      {value && (
        <p class="keys" role="status">
          <i class="selected" /> {count(value.selected, 'selected span')} <i class="others" />{' '}
          {value.overall ? count(value.others, 'other') : 'others of the same operation'}
        </p>
      )}
      {value && value.selected > 0 && (
        <ul class="operations" aria-label="Operations of the selected spans">
          {value.operations.slice(0, MOST_OPERATIONS).map((operation) => (
            <li>
              <a
                href={linkTo({ ...view, q: narrowed(spans, ...operation.conditions) })}
                title="Explain only this operation"
              >
                <Service name={operation.service || 'unnamed'} /> {visible(shortened(operation.name, 48))}{' '}
                <b>{operation.selected.toLocaleString('en')}</b>
              </a>
            </li>
          ))}
          {value.operations.length > MOST_OPERATIONS && (
            <li class="hint">{`and ${count(value.operations.length - MOST_OPERATIONS, 'operation')} with fewer${value.overall ? '' : ', not compared'}`}</li>
          )}
        </ul>
      )}
      {value && !running && findings.length === 0 && (
        <p class="hint">
          {value.selected === 0
            ? 'No span of the query is selected: choose others above.'
            : value.others === 0
              ? 'All spans of the query are selected: there are no others to compare them with.'
              : 'No field sets the selected spans apart.'}
        </p>
      )}
      {findings.length > 0 && (
        <div class={running ? 'differences older' : 'differences'}>
          {findings.slice(0, all ? undefined : FIELDS).map((finding) => (
            <Field finding={finding} view={view} />
          ))}
        </div>
      )}
      {findings.length > FIELDS && !all && (
        <button type="button" onClick={() => setAll(true)}>{`Show ${findings.length - FIELDS} more fields`}</button>
      )}
    </section>
  );
}

function withoutScope(field: string): string {
  return field.replace(/^(resource|span)\./, '');
}

function Field({ finding, view }: { finding: Finding; view: View }) {
  const { field, values, evidence, hasMore, operation, duplicates } = finding;
  const query = selecting(view.q ?? '');
  const fields = [...new Set(duplicates.map((one) => one.field))].filter((other) => other !== field).map(withoutScope);
  const operations = new Set([finding, ...duplicates].map((one) => one.operation)).size - 1;
  return (
    <table>
      <caption>
        <b>{visible(withoutScope(field))}</b>
        {evidence === 0 && <small>may be chance</small>}
        {operation && (
          <span class="hint">
            {visible(
              `${operation.service} ${shortened(operation.name, 48)} · ${finding.selected.toLocaleString('en')} against ${finding.others.toLocaleString('en')}`,
            )}
          </span>
        )}
        {duplicates.length > 0 && (
          <span class="hint">
            {visible(
              `Likewise ${[...fields, ...(operations > 0 ? [`in ${count(operations, 'other operation')}`] : [])].join(', ')}`,
            )}
          </span>
        )}
      </caption>
      <thead class="unseen">
        <tr>
          <th scope="col">Value</th>
          <th scope="col">Selected</th>
          <th scope="col">Others</th>
          <th scope="col">Search</th>
        </tr>
      </thead>
      <tbody>
        {values.slice(0, SHOWN).map(({ text, literal, selected, others }) => (
          <tr key={literal ?? text}>
            <th scope="row" title={visible(text)}>
              {visible(shortened(text, 26)) || <em>empty</em>}
            </th>
            <td class="bar selected">
              <i style={{ width: `${100 * selected}%` }} />
              <span>{selected === 0 && hasMore.selected ? 'rare' : amount(selected, 'share')}</span>
            </td>
            <td class="bar others">
              <i style={{ width: `${100 * others}%` }} />
              <span>{others === 0 && hasMore.others ? 'rare' : amount(others, 'share')}</span>
            </td>
            <td class="next">
              {literal !== undefined && (
                <>
                  <a
                    href={linkTo({ ...view, q: narrowed(query, { field, operator: '=', value: literal }) })}
                    title="Only spans with this value"
                    aria-label={`Only spans with ${visible(field)} ${visible(text)}`}
                  >
                    +
                  </a>
                  <a
                    href={linkTo({ ...view, q: narrowed(query, { field, operator: '!=', value: literal }) })}
                    title="Without this value"
                    aria-label={`Without ${visible(field)} ${visible(text)}`}
                  >
                    −
                  </a>
                </>
              )}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
