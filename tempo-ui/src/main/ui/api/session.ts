import { useAnswer } from '../state/answer';
import { signedIn, useSignIn } from '../state/signIn';
import { ask, errorOf, rootAddress, send } from './client';

/** The token that the user has signed in with; empty if the server requires none. */
export interface Session {
  name?: string;
  /** `*` stands for all. */
  tenants?: string[];
}

/** The cookie is for the whole server, under any proxy prefix. */
function address(): string {
  return `session?${new URLSearchParams({ root: new URL(rootAddress(''), location.href).pathname })}`;
}

/** Exchanges a token for a cookie that scripts cannot read. */
export async function signIn(token: string): Promise<void> {
  const response = await send(address(), { method: 'PUT', headers: { Authorization: `Bearer ${token}` } });
  if (!response.ok) {
    throw await errorOf(response);
  }
  if ((await send('session')).status === 401) {
    throw new Error('The browser did not keep the cookie. Allow cookies, or open this page outside of its frame.');
  }
  // Only requests other than GET name their origin, which the server may not know behind a proxy.
  const withOrigin = await send(address(), { method: 'PUT' });
  if (!withOrigin.ok) {
    throw await errorOf(withOrigin);
  }
  signedIn();
}

/** Reloads the page, so that no traces stay on the screen. */
export async function signOut(): Promise<void> {
  await send(address(), { method: 'DELETE' });
  location.reload();
}

export function useSession(): Session {
  const { count } = useSignIn();
  // Sent without a tenant: the one in the URL may not belong to the token.
  return (
    useAnswer(
      async (signal) => (await ask('session', { headers: { 'X-Scope-OrgID': '' }, signal })).json() as Promise<Session>,
      [count],
    ).value ?? {}
  );
}
