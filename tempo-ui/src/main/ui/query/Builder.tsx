import type { ComponentChildren } from 'preact';
import { useId, useState } from 'preact/hooks';

import { NO_VALUES, type FieldValues } from '../api/fields';
import { fieldNames, fieldValues } from '../api/tags';
import { visible } from '../api/values';
import { shortened } from '../parts/format';
import { focusFirst } from '../parts/Parts';
import type { Range } from '../state/range';
import {
  afterExclusion,
  conditionsOf,
  conditionText,
  FAILED,
  FULL_SERVICE,
  OPERATION,
  queryOf,
  splitExclusion,
  TRACE_FAILED,
  withWordsAnywhere,
  type Condition,
} from './conditions';
import { stagesOf, written } from './stages';
import { COMPARISONS } from './tokens';
import { conditionOf, scoped } from './typed';
import { plain } from './words';

interface Props {
  query: string;
  /** Whether a page has made the query, so that its conditions mean little to the user. */
  isLabelled: boolean;
  /** Whether the query field has the conditions in plain words, so that chips would repeat them. */
  isTyped: boolean;
  /** Whether the filters that are not set are behind a button on wide screens too. */
  isFolded: boolean;
  range: () => Range;
  onRun(query: string): void;
}

const SERVICE = 'resource.service.name';

const OUTCOMES = ['failed', 'refused', 'cancelled', 'ok'].map((word) => `"${word}"`);

/**
 * Edits a query that is a list of conditions. Four common ones have a field, which stays in its place when it is set.
 * The others follow as chips.
 */
export function Builder({ query, isLabelled, isTyped, isFolded, range, onRun }: Props) {
  const [open, setOpen] = useState(false);
  const stages = stagesOf(query);
  const { stage, excluded, rest } = splitExclusion(stages.spans);
  const conditions = conditionsOf(rest);
  if (!conditions) {
    return <div class="builder" />;
  }
  const run = (spans: string) => onRun(written({ ...stages, spans }));
  const replace = (old: Condition | undefined, ...next: Condition[]) =>
    run(
      afterExclusion(
        stage,
        old ? conditions.flatMap((one) => (one === old ? next : one)) : [...withWordsAnywhere(conditions), ...next],
      ),
    );
  const find = (operator: string, ...fields: string[]) =>
    conditions.find((one) => one.operator === operator && fields.includes(one.field) && one.value !== 'nil');
  const service = find('=', SERVICE, FULL_SERVICE);
  const operation = find('=', 'name', OPERATION);
  const outcome = find('=', FAILED.field, TRACE_FAILED.field);
  const duration = find('>=', 'duration', 'trace:duration');
  const others = conditions.filter(
    (one) => !isLabelled && !isTyped && ![service, operation, outcome, duration].includes(one),
  );
  const filter = (label: string, set: Condition | undefined, control: ComponentChildren) => (
    <span class={set ? 'filter chip' : 'filter'}>
      <label>
        <span>{label}</span>
        {control}
      </label>
      {set && <Remove name={label} onRemove={() => replace(set)} />}
    </span>
  );
  const values = (label: string, set: Condition | undefined, field: string) =>
    filter(
      label,
      set,
      <ValueField
        value={set ? plain(set.value) : ''}
        load={() => fieldValues(field, queryOf(conditions.filter((one) => one !== set && !one.anywhere)), range())}
        onSet={(value) => replace(set, { field, operator: '=', value })}
      />,
    );
  const chip = (text: string, onRemove: () => void) => (
    <span class="filter chip" title={visible(text)}>
      <code>{visible(shortened(text, 60))}</code>
      <Remove name={visible(text)} onRemove={onRemove} />
    </span>
  );
  return (
    <div class={`builder${open ? '' : ' closed'}${isFolded ? ' folded' : ''}`} role="group" aria-label="Conditions">
      <button type="button" class="quiet narrow" aria-expanded={open} onClick={() => setOpen(!open)}>
        Filters
      </button>
      {values('Service', service, service?.field ?? SERVICE)}
      {values('Operation', operation, operation?.field ?? 'name')}
      {filter(
        'Outcome',
        outcome,
        <select
          value={outcome?.value ?? ''}
          onChange={({ currentTarget: { value } }) =>
            replace(outcome, ...(value ? [{ ...(outcome ?? FAILED), value }] : []))
          }
        >
          <option value="">any</option>
          {[...new Set([...OUTCOMES, outcome?.value ?? FAILED.value])].map((value) => (
            <option value={value}>{visible(plain(value))}</option>
          ))}
        </select>,
      )}
      {filter(
        'Min. duration',
        duration,
        <input
          key={duration?.value}
          defaultValue={duration?.value}
          placeholder="any"
          pattern="\s*[\d.]+\s*(ns|us|µs|ms|s|m|h)?\s*"
          title="a number and a unit, such as 100ms or 1.5s"
          onChange={({ currentTarget }) => {
            const typed = currentTarget.value.replace(/\s/g, '');
            const value = /[\d.]$/.test(typed) ? `${typed}ms` : typed;
            if (currentTarget.reportValidity()) {
              replace(duration, ...(value ? [{ field: duration?.field ?? 'duration', operator: '>=', value }] : []));
            }
          }}
        />,
      )}
      {excluded && !isTyped && chip(`without ${excluded}`, () => run(rest))}
      {others.map((one) => chip(conditionText(one), () => replace(one)))}
      <NewCondition
        query={queryOf(conditions.filter((one) => !one.anywhere))}
        range={range}
        onAdd={(added) => replace(undefined, added)}
      />
    </div>
  );
}

function Remove({ name, onRemove }: { name: string; onRemove(): void }) {
  return (
    <button type="button" aria-label={`Remove the filter ${name}`} onClick={onRemove}>
      ×
    </button>
  );
}

/** It is empty while it has the focus, because browsers suggest only the values that contain its text. */
function ValueField({
  value,
  load,
  onSet,
}: {
  value: string;
  load(): Promise<FieldValues>;
  onSet(literal: string): void;
}) {
  const list = useId();
  const [{ values, isPartial }, setValues] = useState(NO_VALUES);
  const [typed, setTyped] = useState<string>();
  return (
    <>
      <input
        value={typed ?? value}
        placeholder={value || 'any'}
        list={list}
        onFocus={async () => {
          setTyped('');
          setValues(await load());
        }}
        onInput={(event) => setTyped(event.currentTarget.value)}
        onBlur={() => setTyped(undefined)}
        onChange={({ currentTarget }) => currentTarget.value && onSet(JSON.stringify(currentTarget.value))}
      />
      <datalist id={list}>
        {values.map((known) => (
          <option value={plain(known)} />
        ))}
      </datalist>
      {isPartial && <PartialValues />}
    </>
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
