import { useAnswer } from '../state/answer';
import { identify, reloadAllTabs, type Session } from '../state/signIn';
import { ask, errorOf, rootAddress, send } from './client';

/** The cookie is for the whole server, under any proxy prefix. */
function address(): string {
  return `session?${new URLSearchParams({ root: new URL(rootAddress(''), location.href).pathname })}`;
}

async function change(options: RequestInit): Promise<void> {
  const response = await send(address(), options);
  if (!response.ok) {
    throw await errorOf(response);
  }
}

/** Exchanges a token for a cookie that scripts cannot read. */
export async function signIn(token: string): Promise<void> {
  await change({ method: 'PUT', headers: { Authorization: `Bearer ${token}` } });
  if ((await send('session')).status === 401) {
    throw new Error('The browser did not keep the cookie. Allow cookies, or open this page outside of its frame.');
  }
  // Only requests other than GET name their origin, which the server may not know behind a proxy.
  await change({ method: 'PUT' });
  reloadAllTabs();
}

/** Rejects if the cookie was not removed. */
export async function signOut(): Promise<void> {
  await change({ method: 'DELETE', signal: AbortSignal.timeout(10_000) });
  reloadAllTabs();
}

export function useSession(): Session {
  const load = async (signal: AbortSignal) => {
    // Sent without a tenant: the one in the URL may not belong to the token.
    const session = (await (await ask('session', { headers: { 'X-Scope-OrgID': '' }, signal })).json()) as Session;
    identify(session);
    return session;
  };
  return useAnswer(load, [], { inBackground: true }).value ?? {};
}
