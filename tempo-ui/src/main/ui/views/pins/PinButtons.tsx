import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { ApiError } from '../../api/client';
import { pin, unpin, type Pins } from '../../api/pins';
import { count } from '../../parts/format';
import { Problem } from '../../parts/Parts';

interface PinProps {
  ids: string[];
  label: string;
  note?: string;
  look?: string;
  /** Gets the pins of the last trace, once all are pinned. */
  onDone(pins: Pins): void;
}

/** Asks for a note, and pins traces with it. */
export function PinButton({ ids, label, note = '', look, onDone }: PinProps) {
  const [isOpen, setOpen] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  // A retry leaves out the traces that were pinned before a failure.
  const done = useRef(0);
  const pinAll = async () => {
    const text = field.current!.value;
    let pins: Pins | undefined;
    for (; done.current < ids.length; done.current++) {
      pins = await pin(ids[done.current]!, text);
    }
    done.current = 0;
    onDone(pins!);
  };
  return (
    <>
      <button type="button" class={look} onClick={() => setOpen(true)}>
        {label}
      </button>
      {isOpen && (
        <Dialog
          title={`Pin ${ids.length > 1 ? count(ids.length, 'trace') : 'this trace'}?`}
          verb="Pin"
          act={pinAll}
          onClose={() => setOpen(false)}
        >
          <p>A pinned trace outlives the retention, so links to it keep working until it is unpinned or redacted.</p>
          <label>
            Note <input ref={field} defaultValue={note} maxLength={1000} placeholder="such as a ticket" />
          </label>
        </Dialog>
      )}
    </>
  );
}

/** Unpins a trace, and asks first if the pin may be its last copy. */
export function UnpinButton({ id, onDone }: { id: string; onDone(pins: Pins): void }) {
  const [failure, setFailure] = useState<unknown>();
  const isLast = failure instanceof ApiError && failure.status === 409;
  return (
    <>
      <button type="button" class="quiet" onClick={() => unpin(id, false).then(onDone, setFailure)}>
        Unpin
      </button>
      {failure !== undefined && (
        <Dialog
          title={isLast ? 'Delete the last copy?' : 'The trace is still pinned'}
          verb="Unpin"
          danger={isLast}
          act={() => unpin(id, isLast).then(onDone)}
          onClose={() => setFailure(undefined)}
        >
          <p>
            {isLast
              ? 'The pin may be the last copy of this trace, or of some of its spans. They cannot be restored.'
              : (failure as Error).message}
          </p>
        </Dialog>
      )}
    </>
  );
}

interface DialogProps {
  title: string;
  verb: string;
  danger?: boolean;
  act(): Promise<void>;
  onClose(): void;
  children: ComponentChildren;
}

/** Closes when its action has succeeded. */
function Dialog({ title, verb, danger, act, onClose, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current!.showModal(), []);
  const [isRunning, setRunning] = useState(false);
  const [failure, setFailure] = useState<string>();
  const close = () => dialog.current?.close();
  const submit = (event: Event) => {
    event.preventDefault();
    setRunning(true);
    act()
      .then(close, (reason: Error) => setFailure(reason.message))
      .finally(() => setRunning(false));
  };
  return (
    <dialog ref={dialog} class="pinning" aria-label={title} onClose={onClose}>
      <h2>{title}</h2>
      <form onSubmit={submit}>
        {children}
        {failure !== undefined && <Problem failure={failure} />}
        <button type="button" onClick={close}>
          Cancel
        </button>{' '}
        <button class={danger ? 'main danger' : 'main'} disabled={isRunning}>
          {verb}
        </button>
      </form>
    </dialog>
  );
}
