import { expandWords, MOST_FIELDS, searchableIn, wordsIn } from '../query/words';
import type { Range } from '../state/range';
import { currentView } from '../state/url';
import { askFieldNames } from './tags';

/** The queries of one view share a request for the field names. */
const SHARED_MILLIS = 2000;

let shared: { key: string; until: number; names: Promise<string[]> } | undefined;

function fieldsIn(range: Range): Promise<string[]> {
  const key = `${currentView().tenant} ${range.start} ${range.end}`;
  if (shared?.key !== key || shared.until < Date.now()) {
    shared = { key, until: Date.now() + SHARED_MILLIS, names: askFieldNames('', range).then(searchableIn) };
  }
  return shared.names;
}

/** The query to send to the server: words are replaced by conditions on the fields that exist in a range. */
export async function forServer(query: string, range: Range): Promise<string> {
  return wordsIn(query).length === 0 ? query : expandWords(query, await fieldsIn(range));
}

/** A warning if the words of a query are not searched for in all attributes. */
export async function limitOfWords(query: string, range: Range): Promise<string | undefined> {
  const fields = wordsIn(query).length === 0 ? 0 : (await fieldsIn(range)).length;
  return fields > MOST_FIELDS
    ? `Words are looked for in only ${MOST_FIELDS} of ${fields.toLocaleString('en')} attributes. Type key=value to search another one.`
    : undefined;
}
