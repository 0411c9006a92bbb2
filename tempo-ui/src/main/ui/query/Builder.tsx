import { useId, useState } from 'preact/hooks';

import { NO_VALUES } from '../api/fields';
import { fieldNames, fieldValues } from '../api/tags';
import { focusFirst } from '../parts/Parts';
import type { Range } from '../state/range';
import { conditionsOf, FAILED, FULL_SERVICE, OPERATION, queryOf, TRACE_FAILED, type Condition } from './conditions';
import { stagesOf, written } from './stages';
import { COMPARISONS } from './tokens';
import { conditionOf, scoped } from './typed';
import { plain } from './words';

interface Props {
  query: string;
  range: () => Range;
  onRun(query: string): void;
}

const SERVICE = 'resource.service.name';

/** Adds conditions to the text of a query that is a list of them. It offers only fields that the text lacks. */
export function Builder({ query, range, onRun }: Props) {
  const [open, setOpen] = useState(false);
  const stages = stagesOf(query);
  const conditions = conditionsOf(stages.spans);
  if (!conditions) {
    return null;
  }
  const add = (condition: Condition) => onRun(written({ ...stages, spans: queryOf([...conditions, condition]) }));
  const lacks = (...fields: string[]) => !conditions.some(({ field }) => fields.includes(field));
  const values = (label: string, field: string) => (
    <ValueField
      label={label}
      field={field}
      others={queryOf(conditions)}
      range={range}
      onSet={(value) => add({ field, operator: '=', value })}
    />
  );
  return (
    <div class={open ? 'builder' : 'builder closed'} role="group" aria-label="Conditions">
      <button type="button" class="quiet narrow" aria-expanded={open} onClick={() => setOpen(!open)}>
        Filters
      </button>
      {lacks(SERVICE, FULL_SERVICE) && values('Service', SERVICE)}
      {lacks('name', OPERATION) && values('Operation', 'name')}
      {lacks(FAILED.field, TRACE_FAILED.field, 'status') && (
        <label>
          <span>Outcome</span>
          <select onChange={(event) => add({ ...FAILED, value: event.currentTarget.value })}>
            <option value="">any</option>
            {['failed', 'refused', 'cancelled', 'ok'].map((word) => (
              <option value={`"${word}"`}>{word}</option>
            ))}
          </select>
        </label>
      )}
      {lacks('duration', 'trace:duration') && (
        <label>
          <span>Min. duration</span>
          <input
            placeholder="any"

            pattern="\s*[\d.]+\s*(ns|us|µs|ms|s|m|h)?\s*"
            title="a number and a unit, such as 100ms or 1.5s"
            onChange={(event) => {
              if (event.currentTarget.value && event.currentTarget.reportValidity()) {
                const typed = event.currentTarget.value.replace(/\s/g, '');
                add({ field: 'duration', operator: '>=', value: /[\d.]$/.test(typed) ? `${typed}ms` : typed });
              }
            }}
          />
        </label>
      )}
      <NewCondition query={stages.spans} range={range} onAdd={add} />
    </div>
  );
}

interface ValueProps {
  label: string;
  field: string;

  others: string;
  range: () => Range;
  onSet(value: string): void;
}

function ValueField({ label, field, others, range, onSet }: ValueProps) {
  const list = useId();
  const [{ values, isPartial }, setValues] = useState(NO_VALUES);
  return (
    <label>
      <span>{label}</span>
      <input
        placeholder="any"
        list={list}

        onFocus={async () => setValues(await fieldValues(field, others, range()))}
        onChange={(event) => event.currentTarget.value && onSet(JSON.stringify(event.currentTarget.value))}
      />
      <datalist id={list}>
        {values.map((known) => (
          <option value={plain(known)} />
        ))}
      </datalist>
      {isPartial && <PartialValues />}
    </label>
  );
}

function PartialValues() {
  return <small class="quiet">partial list</small>;
}

function NewCondition({
  query,
  range,
  onAdd,
}: {
  query: string;
  range: () => Range;
  onAdd(condition: Condition): void;
}) {
  const id = useId();
  const [open, setOpen] = useState(false);
  const [names, setNames] = useState<string[]>([]);
  const [{ values, isPartial }, setValues] = useState(NO_VALUES);
  if (!open) {
    return (
      <button
        type="button"
        class="add"
        onClick={async () => {
          setOpen(true);
          setNames(await fieldNames(query, range()));
        }}
      >
        + Condition
      </button>
    );
  }
  const valuesFor = async (typed: string) => {
    const field = scoped(typed, names);
    return field ? fieldValues(field, query, range()) : NO_VALUES;
  };
  const add = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const typed = String(form.get('value')).trim();
    const known = values.find((value) => value === typed || plain(value) === typed);
    onAdd(conditionOf(String(form.get('field')).trim(), String(form.get('operator')), known ?? typed, names));
    setOpen(false);
  };
  return (
    <form class="new" onSubmit={add} onKeyDown={(event) => event.key === 'Escape' && setOpen(false)}>
      <input
        name="field"
        aria-label="Field"
        placeholder="field"
        list={`${id}f`}
        required
        ref={focusFirst}
        onChange={async (event) => setValues(await valuesFor(event.currentTarget.value.trim()))}
      />
      <datalist id={`${id}f`}>
        {names.map((name) => (
          <option value={name} />
        ))}
      </datalist>
      <select name="operator" aria-label="Comparison">
        {COMPARISONS.map((operator) => (
          <option>{operator}</option>
        ))}
      </select>
      <input name="value" aria-label="Value" placeholder="value" list={`${id}v`} required />
      <datalist id={`${id}v`}>
        {values.map((value) => (
          <option value={plain(value)} />
        ))}
      </datalist>
      <button class="main">Add</button>
      {isPartial && <PartialValues />}
    </form>
  );
}
