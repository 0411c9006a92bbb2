import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { ApiError } from '../../api/client';
import { pin, pinsOf, unpin, type Pin, type Pins } from '../../api/pins';
import { count } from '../../parts/format';
import { Problem } from '../../parts/Parts';
import { PinNotes } from './PinNotes';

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

/** Why unpinning has stopped: to ask about several pins or the last copy, or because it has failed. */
type Pause = { reason: 'several' | 'last'; pins: Pin[] } | { reason: 'failed'; message: string };

/**
 * Removes all pins of a trace, and asks first if there are several, or if they may be its last copy. `onDone` gets a
 * sentence that says what was removed.
 */
export function UnpinButton({ id, onDone }: { id: string; onDone(outcome: string): void }) {
  const [pause, setPause] = useState<Pause>();
  const remove = async (pins: Pin[], force: boolean) => {
    try {
      await unpin(id, force);
      const removed = `${pins.length > 1 ? `All ${pins.length} pins of trace ${id} were` : `The pin of trace ${id} was`} removed.`;
      onDone(force ? `${removed} Spans that had no other copy are deleted.` : removed);
    } catch (failure) {
      const status = failure instanceof ApiError ? failure.status : undefined;
      if (status === 404) {
        onDone(`Trace ${id} was no longer pinned.`);
      } else if (status === 409) {
        setPause({ reason: 'last', pins });
      } else {
        throw failure;
      }
    }
  };
  const begin = async () => {
    // Someone may have added a pin since the page was loaded.
    const { pins } = await pinsOf(id);
    await (pins.length > 1 ? setPause({ reason: 'several', pins }) : remove(pins, false));
  };
  const fail = ({ message }: Error) => setPause({ reason: 'failed', message });
  // One dialog may close after it has opened the next.
  const close = () => setPause((now) => (now === pause ? undefined : now));
  return (
    <>
      <button type="button" class="quiet" onClick={() => begin().catch(fail)}>
        Unpin
      </button>
      {pause?.reason === 'failed' ? (
        <Dialog key={pause.reason} title="The trace is still pinned" verb="Try again" act={begin} onClose={close}>
          <p>{pause.message}</p>
        </Dialog>
      ) : (
        pause && (
          <Dialog
            key={pause.reason}
            title={pause.reason === 'last' ? 'Delete the last copy?' : `Remove all ${pause.pins.length} pins?`}
            verb="Unpin"
            danger
            act={() => remove(pause.pins, pause.reason === 'last')}
            onClose={close}
          >
            <p>
              {pause.reason === 'last'
                ? 'Unpinning may delete the last copy of this trace, or of some of its spans. They cannot be restored.'
                : 'Unpinning removes every pin of this trace, with its note.'}
            </p>
            <div class="removed-pins" role="group" aria-label="Pins to remove" tabIndex={0}>
              <PinNotes pins={pause.pins} />
            </div>
          </Dialog>
        )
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
