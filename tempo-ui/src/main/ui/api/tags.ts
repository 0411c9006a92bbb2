import type { Range } from '../state/range';
import { NO_VALUES, type FieldValues } from './fields';

/** Suggestions are optional, so a failure to load their code is no error. */
const requests = () => import('./tagRequests').catch(() => undefined);

/** Field names in TraceQL syntax, from spans that match the query typed so far. */
export async function fieldNames(query: string, range: Range): Promise<string[]> {
  return (await requests())?.loadFieldNames(query, range) ?? [];
}

/** Values of a field, from matching spans. If there are too many, only those that contain the typed text. */
export async function fieldValues(field: string, query: string, range: Range, typed = ''): Promise<FieldValues> {
  return (await requests())?.loadFieldValues(field, query, range, typed) ?? NO_VALUES;
}
