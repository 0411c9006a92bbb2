import { realTenant, withSession } from './signIn';

/**
 * A list in the browser's storage, kept per tenant because each tenant's data has different names. `set` returns
 * whether the list was stored: storage may be full or disabled.
 */
export function storedList<T>(
  name: string,
  isRight: (value: unknown) => value is T,
): { all(): T[]; set(list: T[]): boolean } {
  const key = (tenant = realTenant()) => `tempo-${name}-${tenant ?? ''}`;
  // Up to 0.12, a tenant that the address did not name had its list under the empty name.
  withSession(({ tenant }) => {
    const earlier = tenant ? read(key('')) : [];
    if (earlier.length > 0 && write(key(tenant), [...read(key(tenant)), ...earlier])) {
      write(key(''), []);
    }
  });
  return { all: () => read(key()).filter(isRight), set: (list) => write(key(), list) };
}

function read(key: string): unknown[] {
  try {
    const stored: unknown = JSON.parse(localStorage.getItem(key) ?? '[]');
    return Array.isArray(stored) ? stored : [];
  } catch {
    return []; // storage is disabled, or its content is invalid
  }
}

function write(key: string, list: unknown[]): boolean {
  try {
    localStorage.setItem(key, JSON.stringify(list));
    return true;
  } catch {
    return false;
  }
}
