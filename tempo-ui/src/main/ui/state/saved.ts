import { storedList } from './stored';

export interface SavedQuery {
  name: string;
  query: string;
}

const saved = storedList('saved', isSaved);

/** The saved queries, sorted by name. */
export function savedQueries(): SavedQuery[] {
  return saved.all().sort((a, b) => a.name.localeCompare(b.name));
}

/** Saves queries, replacing those with the same name. If the browser cannot store them, nothing changes. */
export function saveQueries(...added: SavedQuery[]): void {
  if (!saved.set([...new Map([...saved.all(), ...added].map((one) => [one.name, one])).values()])) {
    throw new Error('The browser stores no more queries: its storage for this page is full or switched off.');
  }
}

/** Adds queries to the saved ones. One whose name another query has gets a number; these new names are returned. */
export function importQueries(queries: SavedQuery[]): string[] {
  const all = new Map(saved.all().map(({ name, query }) => [name, query]));
  const renamed = queries.flatMap(({ name, query }) => {
    let free = name;
    for (let number = 2; all.has(free) && all.get(free) !== query; number++) {
      free = `${name} (${number})`;
    }
    all.set(free, query);
    return free === name ? [] : free;
  });
  saveQueries(...[...all].map(([name, query]) => ({ name, query })));
  return renamed;
}

export function forgetQuery(name: string): void {
  saved.set(saved.all().filter((one) => one.name !== name));
}

/** Bytes; the browsers' storage quota for a page. */
const LARGEST_FILE = 5_000_000;

/** Reads {@link savedQueries} from a file; fails if it holds something else. */
export async function queriesOf(file: File): Promise<SavedQuery[]> {
  if (file.size > LARGEST_FILE) {
    throw refusal(file.name, 'it is too large');
  }
  return queriesIn(await file.text(), file.name);
}

/**
 * Reads {@link savedQueries} that were written as JSON.
 *
 * @param file its name, for the message if it holds something else
 */
export function queriesIn(text: string, file: string): SavedQuery[] {
  let list: unknown;
  try {
    list = JSON.parse(text);
  } catch {
    throw refusal(file, 'it is not JSON');
  }
  if (!Array.isArray(list) || !list.every(isSaved)) {
    throw refusal(file, 'expected a list of objects with "name" and "query"');
  }
  return list.map(({ name, query }) => ({ name, query }));
}

function refusal(file: string, reason: string): Error {
  return new Error(`${file} has no saved queries: ${reason}.`);
}

function isSaved(value: unknown): value is SavedQuery {
  const { name, query } = (value ?? {}) as Partial<SavedQuery>;
  return typeof name === 'string' && name !== '' && typeof query === 'string';
}
