import { useId, useState } from 'preact/hooks';

import { fieldNames, fieldValues } from '../api/tags';
import { focusFirst } from '../parts/Parts';
import type { Range } from '../state/range';
import { conditionsOf, conditionText, FAILED, queryOf, type Condition } from './conditions';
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

/**
 * A form for the query's span filter. It edits the query text, and is disabled if the filter is more than a list of
 * conditions.
 */
export function Builder({ query, range, onRun }: Props) {
  const [open, setOpen] = useState(false);
  const stages = stagesOf(query);
  const conditions = conditionsOf(stages.spans);
  if (!conditions) {
    return <p class="builder hint">This query is more than a list of conditions: edit its text.</p>;
  }
  const run = (changed: Condition[]) => onRun(written({ ...stages, spans: queryOf(changed) }));
  const find = (field: string, operator: string) =>
    conditions.find((c) => c.field === field && c.operator === operator);
  const front = [find(SERVICE, '='), find('name', '='), find(FAILED.field, '='), find('duration', '>=')];
  const [service, name, outcome, least] = front;
  const set = (old: Condition | undefined, field: string, operator: string, value: string) => {
    const added = value === '' ? [] : [{ field, operator, value }];
    run(old ? conditions.flatMap((c) => (c === old ? added : [c])) : [...conditions, ...added]);
  };
  const rest = conditions.filter((c) => !front.includes(c));
  const without = (condition?: Condition) => conditions.filter((c) => c !== condition);
  return (
    <div class={open ? 'builder' : 'builder closed'} role="group" aria-label="Conditions">
      <button type="button" class="quiet narrow" aria-expanded={open} onClick={() => setOpen(!open)}>
        Filters
      </button>
      <ValueField
        label="Service"
        field={SERVICE}
        value={service?.value}
        others={queryOf(without(service))}
        range={range}
        onSet={(v) => set(service, SERVICE, '=', v)}
      />
      <ValueField
        label="Operation"
        field="name"
        value={name?.value}
        others={queryOf(without(name))}
        range={range}
        onSet={(v) => set(name, 'name', '=', v)}
      />
      <label>
        <span>Outcome</span>
        <select
          value={outcome?.value ?? ''}
          onChange={(event) => set(outcome, FAILED.field, '=', event.currentTarget.value)}
        >
          <option value="">any</option>
          {['failed', 'refused', 'cancelled', 'ok'].map((word) => (
            <option value={`"${word}"`}>{word}</option>
          ))}
        </select>
      </label>
      <label>
        <span>Min. duration</span>
        <input
          placeholder="any"
          value={least?.value ?? ''}
          pattern="\s*[\d.]+\s*(ns|us|µs|ms|s|m|h)?\s*"
          title="a number and a unit, such as 100ms or 1.5s"
          onChange={(event) => {
            if (event.currentTarget.reportValidity()) {
              const typed = event.currentTarget.value.replace(/\s/g, '');
              set(least, 'duration', '>=', /[\d.]$/.test(typed) ? `${typed}ms` : typed);
            }
          }}
        />
      </label>
      {rest.map((condition) => (
        <span class="chip">
          <code>{conditionText(condition)}</code>
          <button
            type="button"
            aria-label={`Remove ${condition.field || condition.value}`}
            onClick={() => run(without(condition))}
          >
            ×
          </button>
        </span>
      ))}
      <NewCondition query={stages.spans} range={range} onAdd={(condition) => run([...conditions, condition])} />
    </div>
  );
}

interface ValueProps {
  label: string;
  field: string;
  value: string | undefined;
  others: string;
  range: () => Range;
  onSet(value: string): void;
}

function ValueField({ label, field, value, others, range, onSet }: ValueProps) {
  const list = useId();
  const [values, setValues] = useState<string[]>([]);
  return (
    <label>
      <span>{label}</span>
      <input
        placeholder="any"
        list={list}
        value={value === undefined ? '' : plain(value)}
        onFocus={async () => setValues(await fieldValues(field, others, range()))}
        onChange={(event) => onSet(event.currentTarget.value === '' ? '' : JSON.stringify(event.currentTarget.value))}
      />
      <datalist id={list}>
        {values.map((known) => (
          <option value={plain(known)} />
        ))}
      </datalist>
    </label>
  );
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
  const [values, setValues] = useState<string[]>([]);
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
    return field ? fieldValues(field, query, range()) : [];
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
    </form>
  );
}
