import { withSession } from './signIn';
import { storedList } from './stored';

const MOST = 15;
const recent = storedList('recent', (value): value is string => typeof value === 'string');

/** The last queries that found something, newest first. */
export const recentQueries = recent.all;

export function rememberQuery(query: string): void {
  withSession(() => recent.set([query, ...recent.all().filter((old) => old !== query)].slice(0, MOST)));
}
