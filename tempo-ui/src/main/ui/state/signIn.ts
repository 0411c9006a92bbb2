import { Store, useStore } from './store';

/** Which party answered 401: this server, which takes a token, or a proxy with a login page of its own. */
export type Challenger = 'server' | 'proxy';

export interface SignInState {
  /** Set while requests wait for a sign-in. */
  challenger?: Challenger;
  /** The number of sign-ins so far. */
  count: number;
}

const state = new Store<SignInState>({ count: 0 });
let waiting: (() => void)[] = [];

export function signInCount(): number {
  return state.value.count;
}

/** Asks the user to sign in. Resolves after the next sign-in, at once if there was one since `count`, or when the request is aborted. */
export function awaitSignIn(challenger: Challenger, count: number, signal?: AbortSignal | null): Promise<void> {
  if (count !== state.value.count) {
    return Promise.resolve();
  }
  if (state.value.challenger !== challenger) {
    state.set({ ...state.value, challenger });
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
  state.set({ count: state.value.count + 1 });
  resumed.forEach((resume) => resume());
}

export function useSignIn(): SignInState {
  return useStore(state);
}
