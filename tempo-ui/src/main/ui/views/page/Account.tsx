import { useEffect, useRef, useState } from 'preact/hooks';

import { signIn, signOut, useSession } from '../../api/session';
import { visible } from '../../api/values';
import { Problem } from '../../parts/Parts';
import { signedIn, useSignIn } from '../../state/signIn';
import { change, useView } from '../../state/url';

/** The part of the header with the tenant, and with sign-in and sign-out. */
export function Account() {
  const { tenant } = useView();
  const { name, tenants = [] } = useSession();
  const { challenger } = useSignIn();
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => (challenger ? dialog.current?.showModal() : dialog.current?.close()), [challenger]);
  const any = tenants.includes('*');
  const own = any ? [] : tenants;
  const foreign = tenant !== undefined && own.length > 0 && !own.includes(tenant);
  useEffect(() => {
    if (!tenant && own.length > 1) {
      change({ tenant: own[0] }, true);
    }
  }, [tenant, own.join()]);
  return (
    <>
      {own.length > 1 || foreign ? (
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
      ) : any && tenant ? (
        <button
          type="button"
          class="tenant"
          title="Choose another tenant"
          onClick={() => change({ tenant: undefined })}
        >
          {tenant}
        </button>
      ) : (
        tenant && (
          <span class="tenant" title="Tenant">
            {tenant}
          </span>
        )
      )}
      {challenger ? (
        <button type="button" class="main" onClick={() => dialog.current?.showModal()}>
          Sign in
        </button>
      ) : (
        name && (
          <button type="button" title={`Signed in as ${visible(name)}`} onClick={() => void signOut()}>
            Sign out
          </button>
        )
      )}
      <dialog ref={dialog} aria-labelledby="sign-in-title">
        <h2 id="sign-in-title">Sign in</h2>
        {challenger === 'server' && <TokenForm />}
        {challenger === 'proxy' && <ProxySignIn />}
      </dialog>
    </>
  );
}

function TokenForm() {
  const field = useRef<HTMLInputElement>(null);
  const [failure, setFailure] = useState<unknown>();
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
      <button type="button" class="main" onClick={signedIn}>
        Continue
      </button>
    </>
  );
}
