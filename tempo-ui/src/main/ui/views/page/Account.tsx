import { useEffect, useRef, useState } from 'preact/hooks';

import { signIn, signOut, useSession } from '../../api/session';
import { visible } from '../../api/values';
import { Problem } from '../../parts/Parts';
import { reloadAllTabs, useChallenge, useRealTenant } from '../../state/signIn';
import { change, useView } from '../../state/url';

/** The part of the header with the tenant, and with sign-in and sign-out. */
export function Account() {
  const { tenant } = useView();
  const { name, tenants = [] } = useSession();
  const challenge = useChallenge();
  const shownTenant = useRealTenant();
  const [notSignedOut, setNotSignedOut] = useState<Error>();
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => (challenge ? dialog.current?.showModal() : dialog.current?.close()), [challenge]);
  const own = tenants.includes('*') ? [] : tenants;
  const foreign = tenant !== undefined && own.length > 0 && !own.includes(tenant);
  const isAsked = !tenant || tenant === shownTenant;
  useEffect(() => {
    if (!tenant && own.length > 1) {
      change({ tenant: own[0] }, true);
    }
  }, [tenant, own.join()]);
  return (
    <>
      {isAsked && (own.length > 1 || foreign) ? (
        <select
          class="tenant"
          aria-label="Tenant"
          value={tenant}
          onChange={(event) => change({ tenant: event.currentTarget.value })}
        >
          {[...(foreign ? [tenant] : []), ...own].map((id) => (
            <option key={id} value={id}>
              {id}
            </option>
          ))}
        </select>
      ) : isAsked && own.length === 0 && tenant ? (
        <button
          type="button"
          class="tenant"
          title="Choose another tenant"
          onClick={() => change({ tenant: undefined })}
        >
          {tenant}
        </button>
      ) : (
        shownTenant && (
          <span class="tenant" title="Tenant">
            {shownTenant}
          </span>
        )
      )}
      {challenge ? (
        <button type="button" class="main" onClick={() => dialog.current?.showModal()}>
          Sign in
        </button>
      ) : (
        name && (
          <button
            type="button"
            title={`Signed in as ${visible(name)}`}
            onClick={() => void signOut().catch(setNotSignedOut)}
          >
            Sign out
          </button>
        )
      )}
      <dialog ref={dialog} aria-labelledby="sign-in-title">
        <h2 id="sign-in-title">Sign in</h2>
        {challenge?.by === 'server' && <TokenForm reason={challenge.reason} />}
        {challenge?.by === 'proxy' && <ProxySignIn />}
      </dialog>
      {notSignedOut && (
        <dialog ref={showModal} aria-labelledby="sign-out-title" onClose={() => setNotSignedOut(undefined)}>
          <h2 id="sign-out-title">You are still signed in</h2>
          <p role="alert">{visible(notSignedOut.message)}</p>
          <p>This browser keeps the token until you sign out again, or delete the cookies of this site.</p>
          <form method="dialog">
            <button class="main">Close</button>
          </form>
        </dialog>
      )}
    </>
  );
}

/** Says so if the page has the data of another tenant than its address names. */
export function OtherTenantNote() {
  const { tenant } = useView();
  const shown = useRealTenant();
  return !tenant || tenant === shown ? null : (
    <p class="note outage other-tenant" role="alert">
      {visible(`This page shows the tenant ${shown}. Its link asks for ${tenant}, but a proxy has replaced that.`)}
    </p>
  );
}

function showModal(dialog: HTMLDialogElement | null): void {
  dialog?.showModal();
}

function TokenForm({ reason }: { reason?: string }) {
  const field = useRef<HTMLInputElement>(null);
  const [failure, setFailure] = useState<unknown>(reason && `Your sign-in has ended: ${reason}`);
  const submit = (event: Event) => {
    event.preventDefault();
    signIn(field.current?.value.trim() ?? '').catch(setFailure);
  };
  return (
    <>
      <p>
        This server asks for a token with the role <code>read</code>. Its operator creates one with{' '}
        <code>tempo token create</code>.
      </p>
      <form onSubmit={submit}>
        <label>
          Token{' '}
          <input
            ref={field}
            name="token"
            type="password"
            required
            pattern="\s*[!-~]+\s*"
            autocomplete="current-password"
          />
        </label>{' '}
        <button class="main">Sign in</button>
      </form>
      {failure !== undefined && <Problem failure={failure} />}
    </>
  );
}

function ProxySignIn() {
  return (
    <>
      <p>
        Your sign-in at the proxy has ended.{' '}
        <a href={location.href} target="_blank" rel="noopener">
          Sign in again in a new tab
        </a>
        , then continue here.
      </p>
      <button type="button" class="main" onClick={reloadAllTabs}>
        Continue
      </button>
    </>
  );
}
