import { useEffect, useState } from 'preact/hooks';

/** Which party answered 401: this server, which takes a token, or a proxy with a login page of its own. */
export type Challenger = 'server' | 'proxy';

export interface SignInState {
  /** Set while requests wait for a sign-in. */
  challenger?: Challenger;
  /** The number of sign-ins so far. */
  count: number;
}

let state: SignInState = { count: 0 };
let waiting: (() => void)[] = [];
const listeners = new Set<(state: SignInState) => void>();

function update(next: SignInState): void {
  state = next;
  listeners.forEach((changed) => changed(next));
}

export function signInCount(): number {
  return state.count;
}

/** Asks the user to sign in. Resolves after the next sign-in, at once if there was one since `count`, or when the request is aborted. */
export function awaitSignIn(challenger: Challenger, count: number, signal?: AbortSignal | null): Promise<void> {
  if (count !== state.count) {
    return Promise.resolve();
  }
  if (state.challenger !== challenger) {
    update({ ...state, challenger });
  }
  return new Promise((resolve) => {
    waiting.push(resolve);
    signal?.addEventListener('abort', () => resolve(), { once: true });
  });
}

/** Lets the waiting requests run again. */
export function signedIn(): void {
  const resumed = waiting;
  waiting = [];
  update({ count: state.count + 1 });
  resumed.forEach((resume) => resume());
}

export function useSignIn(): SignInState {
  const [current, setCurrent] = useState(state);
  useEffect(() => {
    listeners.add(setCurrent);
    setCurrent(state);
    return () => void listeners.delete(setCurrent);
  }, []);
  return current;
}
