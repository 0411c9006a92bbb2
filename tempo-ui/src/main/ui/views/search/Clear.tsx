import { useEffect, useRef, useState } from 'preact/hooks';

import { redactAll, storedTraces } from '../../api/clear';
import { serverSettings } from '../../api/server';
import { visible } from '../../api/values';
import { about, count } from '../../parts/format';
import { Problem } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { reloadAllTabs, useRealTenant } from '../../state/signIn';

/** A proxy may hide itself from the server, as nginx does by default, but not its name from the browser. */
const LOOPBACK = /^((.+\.)?localhost\.?|127(\.\d+){3}|\[::1\])$/;

/** On a developer's own server, the button that deletes all traces. */
export function Clear() {
  const tenant = useRealTenant();
  const [isOpen, setOpen] = useState(false);
  const { value: settings } = useAnswer(serverSettings, [], { inBackground: true });
  return settings?.clear && LOOPBACK.test(location.hostname) ? (
    <div class="delete-all">
      <button type="button" class="quiet" onClick={() => setOpen(true)}>
        Delete all traces
      </button>
      {isOpen && <Confirmation tenant={tenant} onClose={() => setOpen(false)} />}
    </div>
  ) : null;
}

function Confirmation({ tenant, onClose }: { tenant: string | undefined; onClose(): void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current!.showModal(), []);
  const { value: stored, failure: uncounted } = useAnswer(storedTraces, [], { inBackground: true });
  const [progress, setProgress] = useState<string>();
  const [failure, setFailure] = useState<unknown>();
  const remove = () => {
    const report = (obstacle?: string) => setProgress(obstacle ? `Deleting: ${obstacle} …` : 'Deleting …');
    report();
    setFailure(undefined);
    redactAll(report).then(reloadAllTabs, (reason: unknown) => {
      setProgress(undefined);
      setFailure(reason);
    });
  };
  return (
    <dialog ref={dialog} class="clear" aria-labelledby="clear-title" onClose={onClose}>
      <h2 id="clear-title">
        {stored ? `Delete ${about(stored.isEstimate, count(stored.count, 'trace'))}?` : 'Counting the traces …'}
      </h2>
      <p>
        {`These are all traces of ${tenant ? `the tenant ${visible(tenant)}` : 'this server'}, whatever the query and the time range, and also the pinned ones. They cannot be restored. `}
        Spans that arrive after the deletion are kept.
      </p>
      {(failure ?? uncounted) !== undefined && <Problem failure={failure ?? uncounted} />}
      <form method="dialog">
        <button>{progress ? 'Close' : 'Cancel'}</button>{' '}
        <button type="button" class="main danger" disabled={!stored || progress !== undefined} onClick={remove}>
          Delete
        </button>{' '}
        <span class="hint" role="status">
          {visible(progress ?? '')}
        </span>
      </form>
    </dialog>
  );
}
