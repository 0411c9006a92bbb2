import { useEffect, useState } from 'preact/hooks';

/** A value that components share. */
export class Store<T> {
  private readonly listeners = new Set<(value: T) => void>();

  constructor(private current: T) {}

  get value(): T {
    return this.current;
  }

  /** Notifies the listeners, even if the value is the same. */
  set(value: T): void {
    this.current = value;
    [...this.listeners].forEach((listener) => listener(value));
  }

  /** Returns the function that ends the subscription. */
  subscribe(listener: (value: T) => void): () => void {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }
}

/** The value of a store; the component renders again when it changes. */
export function useStore<T>(store: Store<T>): T {
  const [value, setValue] = useState(store.value);
  useEffect(() => {
    setValue(store.value); // it may have changed since the render
    return store.subscribe(setValue);
  }, [store]);
  return value;
}
