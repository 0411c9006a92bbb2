/** The texts of attributes by key. */
export type Fields = ReadonlyMap<string, string>;

/**
 * The items of a list that was flattened to keys such as `prefix.0.role`, in the order of their numbers. Numbers may be
 * missing, since SDKs drop attributes beyond their limit.
 */
export function numbered(fields: Fields, prefix: string): Fields[] {
  const items = new Map<number, Map<string, string>>();
  for (const [key, text] of fields) {
    const [, number, rest] = (key.startsWith(prefix) && /^\.(\d+)\.(.+)/.exec(key.slice(prefix.length))) || [];
    if (rest) {
      items.set(Number(number), (items.get(Number(number)) ?? new Map<string, string>()).set(rest, text));
    }
  }
  return [...items].sort(([a], [b]) => a - b).map(([, item]) => item);
}
