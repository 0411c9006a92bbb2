// The requests behind tags.ts. They are loaded on first use, since the first paint does not need them.

import { shared } from '../state/cache';
import type { Range } from '../state/range';
import { askJson } from './client';
import { fieldName, NO_VALUES, type FieldValues } from './fields';
import { containing } from './values';

interface TagNames {
  scopes?: { name: string; tags?: string[] }[];
}

interface TagValues {
  tagValues?: { type: string; value?: string }[];
  metrics?: { totalJobs?: number; completedJobs?: number };
}

const MOST_VALUES = 200;
const SCOPES = ['resource', 'span', 'event', 'link', 'instrumentation'];
const REMEMBERED_MILLIS = 30_000;

export function loadFieldNames(query: string, range: Range): Promise<string[]> {
  return remember(`names ${query} ${minutes(range)}`, [], async () => {
    const { scopes } = await askJson<TagNames>('api/v2/search/tags', { q: query, ...range });
    return (scopes ?? []).flatMap(({ name, tags }) =>
      (tags ?? []).map((tag) => (SCOPES.includes(name) ? fieldName(name, tag) : tag)),
    );
  });
}

export async function loadFieldValues(field: string, query: string, range: Range, typed: string): Promise<FieldValues> {
  const found = await valuesOf(field, query, range);
  const { values } = found;
  if (values.length < MOST_VALUES || !typed || !values[0]!.startsWith('"')) {
    return found;
  }
  const having = `${field} =~ ${containing(typed)}`;
  return valuesOf(field, query ? query.replace(/\}$/, `&& ${having} }`) : `{ ${having} }`, range);
}

function valuesOf(field: string, query: string, range: Range): Promise<FieldValues> {
  return remember(`values ${field} ${query} ${minutes(range)}`, NO_VALUES, async () => {
    const path = `api/v2/search/tag/${encodeURIComponent(field)}/values`;
    const { tagValues, metrics } = await askJson<TagValues>(path, { q: query, limit: MOST_VALUES, ...range });
    return {
      values: (tagValues ?? [])
        .map(({ type, value = '' }) => (type === 'string' ? JSON.stringify(value) : value))
        .sort(),
      isPartial: (metrics?.completedJobs ?? 0) < (metrics?.totalJobs ?? 0),
    };
  });
}

function minutes(range: Range): string {
  return `${Math.round(range.start / 60)}-${Math.round(range.end / 60)}`;
}

function remember<T>(request: string, none: T, load: () => Promise<T>): Promise<T> {
  return shared([request], REMEMBERED_MILLIS, load).catch(() => none); // suggestions are optional: typing works without them
}
