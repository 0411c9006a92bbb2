import { apiAddress, ask } from '../api/client';
import { textOf } from '../api/values';
import type { Details } from './otlp';

/** A field that differs between two traces, grouped over the spans with the same change. */
export interface ChangedField {
  /** With its scope, such as `span.http.route`; other properties have plain names. */
  field: string;
  before: string | undefined;
  after: string | undefined;
  /** The number of spans with this change. */
  spans: number;
  /** The id of the first such span, in the second trace. */
  example: string;
}

interface Patch {
  modified: {
    span: { compareSpanId: string };
    changes: {
      target: { type: string; scope?: string; key?: string; name?: string };
      before?: unknown;
      after?: unknown;
    }[];
  }[];
}

/** The changes other than timing in the spans that two traces have in common, most frequent first. */
export async function changedFields(a: string, b: string, signal: AbortSignal): Promise<ChangedField[]> {
  const question = { base: { traceId: a }, compare: { traceId: b } };
  const response = await ask(apiAddress('api/v2/traces/diff'), {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify(question),
    signal,
  });
  const { modified } = (await response.json()) as Patch;
  const found = new Map<string, ChangedField>();
  for (const { span, changes } of modified) {
    for (const { target, before, after } of changes) {
      if (target.name === 'duration_nanos') {
        continue;
      }
      const field =
        target.type === 'attribute'
          ? `${target.scope}.${target.key}`
          : target.type === 'event'
            ? 'event'
            : (target.name ?? '').replace('_', ' ');
      const changed = { field, before: textIn(before), after: textIn(after), spans: 0, example: span.compareSpanId };
      const key = JSON.stringify([field, changed.before, changed.after]);
      const known = found.get(key) ?? changed;
      found.set(key, known);
      known.spans++;
    }
  }
  return [...found.values()].sort((x, y) => y.spans - x.spans);
}

function textIn(value: unknown): string | undefined {
  return value === undefined || value === null || value === ''
    ? undefined
    : typeof value === 'string'
      ? value.replace(/^STATUS_CODE_/, '')
      : JSON.stringify(value);
}

/** All fields of two spans side by side, by name. */
export function fieldsOfBoth(
  a: Details | undefined,
  b: Details | undefined,
): { field: string; before: string | undefined; after: string | undefined }[] {
  const [before, after] = [fieldsOf(a), fieldsOf(b)];
  return [...new Set([...before.keys(), ...after.keys()])]
    .sort()
    .map((field) => ({ field, before: before.get(field), after: after.get(field) }));
}

function fieldsOf(details: Details | undefined): Map<string, string> {
  const fields = new Map<string, string>();
  details?.attributes.forEach(({ key, value }) => fields.set(`span.${key}`, textOf(value)));
  details?.resource.forEach(({ key, value }) => fields.set(`resource.${key}`, textOf(value)));
  if (details?.message) {
    fields.set('status message', details.message);
  }
  if (details?.events.length) {
    fields.set('events', details.events.map(({ name }) => name).join(', '));
  }
  return fields;
}
