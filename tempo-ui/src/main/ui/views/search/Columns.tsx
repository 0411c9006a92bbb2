import { useId, useState } from 'preact/hooks';

import { fieldName } from '../../api/fields';
import { fieldNames } from '../../api/tags';
import { visible } from '../../api/values';
import { focusFirst } from '../../parts/Parts';
import { stagesOf, written } from '../../query/stages';
import { scoped } from '../../query/typed';
import { rangeOf } from '../../state/range';
import { change, currentView, type View } from '../../state/url';
import { headingOf } from './fields';

function show(columns: string[]): void {
  change({ q: written({ ...stagesOf(currentView().q ?? ''), columns }) });
}

/** The names of the columns that a query selects, above the spans that were found. */
export function ColumnNames({ columns }: { columns: string[] }) {
  return (
    <div class="columns" style={{ '--columns': String(columns.length) }}>
      <span>Matching spans</span>
      {columns.map((column) => (
        <span title={column}>
          <span>{visible(headingOf(column, columns))}</span>
          <button
            type="button"
            aria-label={`Remove the column ${headingOf(column, columns)}`}
            onClick={() => show(columns.filter((one) => one !== column))}
          >
            ×
          </button>
        </span>
      ))}
    </div>
  );
}

/** Adds a field to the columns shown for each span. */
export function AddColumn({ view }: { view: View }) {
  const list = useId();
  const [names, setNames] = useState<string[]>();
  const { spans, columns } = stagesOf(view.q ?? '');
  if (!names) {
    return (
      <button
        type="button"
        class="quiet"
        onClick={() => {
          setNames([]);
          void fieldNames(spans, rangeOf(view)).then((found) => setNames((open) => open && found));
        }}
      >
        + Column
      </button>
    );
  }
  const add = (event: Event) => {
    const typed = (event.currentTarget as HTMLInputElement).value.trim();
    const name = scoped(typed, names) ?? fieldName('', typed);
    if (typed && !columns.includes(name)) {
      show([...columns, name]);
    }
    setNames(undefined);
  };
  return (
    <>
      <input
        class="column"
        aria-label="Field for a new column"
        placeholder="field"
        list={list}
        ref={focusFirst}
        onChange={add}
        onBlur={() => setNames(undefined)}
      />
      <datalist id={list}>
        {names.map((name) => (
          <option value={name} />
        ))}
      </datalist>
    </>
  );
}
