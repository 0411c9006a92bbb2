import { currentView } from './url';

/**
 * A list in the browser's storage, kept per tenant because each tenant's data has different names. `set` returns
 * whether the list was stored: storage may be full or disabled.
 */
export function storedList<T>(
  name: string,
  isRight: (value: unknown) => value is T,
): { all(): T[]; set(list: T[]): boolean } {
  const key = () => `tempo-${name}-${currentView().tenant ?? ''}`;
  return {
    all() {
      try {
        const stored: unknown = JSON.parse(localStorage.getItem(key()) ?? '[]');
        return Array.isArray(stored) ? stored.filter(isRight) : [];
      } catch {
        return []; // storage is disabled, or its content is invalid
      }
    },
    set(list) {
      try {
        localStorage.setItem(key(), JSON.stringify(list));
        return true;
      } catch {
        return false;
      }
    },
  };
}
