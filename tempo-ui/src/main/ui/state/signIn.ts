import { cache } from './cache';
import { Store, useStore } from './store';
import { currentView, useView } from './url';

/** Who the user is to the server; empty if it has neither tokens nor tenants. */
export interface Session {
  /** Of the token. */
  name?: string;
  /** Of the token; `*` stands for all. */
  tenants?: string[];
  /** The tenant of requests that name none: the only one of the token, or the one that a proxy adds. */
  tenant?: string;
}

/** A response with status 401. */
export interface Challenge {
  /** This server takes a token; a proxy has a login page of its own. */
  by: 'server' | 'proxy';
  /** Why the token of the last sign-in was refused. */
  reason?: string;
}

const RELOAD = 'reload';

const challenge = new Store<Challenge | undefined>(undefined);
const session = new Store<Session | undefined>(undefined);
/** By the tenant that requests have named, the one that the server has answered for. */
const served = new Store(new Map<string | undefined, string>());
/** One origin may have several servers below different paths. */
const tabs = new BroadcastChannel(`tempo ${location.pathname}`);
tabs.onmessage = ({ data }) => {
  if (data === RELOAD || (session.value && data !== JSON.stringify(session.value))) {
    location.reload();
  }
};

/** Reloads every tab, so that none keeps what its user may no longer see. */
export function reloadAllTabs(): void {
  tabs.postMessage(RELOAD);
  location.reload();
}

/** Asks the user to sign in. Until then, only the current page stays. */
export function askForSignIn(next: Challenge): void {
  cache.removeQueries({ type: 'inactive', fetchStatus: 'idle' });
  if (challenge.value?.by !== next.by) {
    challenge.set(next);
  }
}

export function useChallenge(): Challenge | undefined {
  return useStore(challenge);
}

/** Notes who the user is. Other tabs reload if they began as someone else, as before a sign-in at a proxy. */
export function identify(described: Session): void {
  session.set(described);
  // Tabs must not reload each other in turn.
  const [navigation] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[];
  if (navigation?.type !== 'reload') {
    tabs.postMessage(JSON.stringify(described));
  }
}

/** Calls `use` once the server has said who the user is. */
export function withSession(use: (session: Session) => void): void {
  if (session.value) {
    use(session.value);
  } else {
    const unsubscribe = session.subscribe((known) => {
      unsubscribe();
      use(known!);
    });
  }
}

/**
 * Notes whose data a response has. If the same request now gets another tenant's, the page reloads, so that it does not
 * mix them.
 */
export function noteTenant(asked: string | undefined, headers: Headers): void {
  const tenant = headers.get('x-tempo-tenant');
  const known = served.value.get(asked);
  if (tenant && !known) {
    served.set(new Map(served.value).set(asked, tenant));
  } else if (tenant && tenant !== known) {
    location.reload();
  }
}

/** The tenant whose data the page shows; undefined without multitenancy. */
export function realTenant(): string | undefined {
  const { tenant } = currentView();
  const real = served.value.get(tenant);
  // The server sorts the names of several tenants.
  const isAsked = real === [...new Set(tenant?.split('|'))].sort().join('|');
  return (isAsked ? undefined : real) ?? tenant ?? session.value?.tenant;
}

export function useRealTenant(): string | undefined {
  useView();
  useStore(session);
  useStore(served);
  return realTenant();
}
