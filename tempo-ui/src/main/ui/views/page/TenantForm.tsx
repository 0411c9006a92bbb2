import { useRef } from 'preact/hooks';

import { ApiError } from '../../api/client';
import { change } from '../../state/url';
import { useWork } from '../../state/work';

/** Asks for a tenant once the server has refused a request without one. */
export function TenantForm() {
  const isWanted = useWork((all) =>
    all.some(({ answer: { failure } }) => failure instanceof ApiError && failure.wantsTenant),
  );
  const field = useRef<HTMLInputElement>(null);
  const choose = (event: Event) => {
    event.preventDefault();
    change({ tenant: field.current?.value.trim() });
  };
  return !isWanted ? null : (
    <form class="note" onSubmit={choose}>
      <label>
        This server keeps the data of several tenants. Which one do you want to see?{' '}
        <input ref={field} name="tenant" required maxLength={150} />
      </label>{' '}
      <button class="main">Show</button>
    </form>
  );
}
