import { Store, useStore } from './store';

/** How far a query is. */
export interface Progress {
  completedJobs?: number;
  totalJobs?: number;
}

/** The failure of work that the user has cancelled. */
export const CANCELLED = new Error('The query was cancelled.');

const listed = new Store<Work[]>([]);

/** Requests that a view waits for. They are listed from construction to {@link end}, also once they are cancelled. */
export class Work {
  private readonly control = new AbortController();
  readonly signal = this.control.signal;
  /** By request. */
  readonly progress = new Map<object, Progress>();

  constructor(private readonly onCancel: () => void) {
    listed.set([...listed.value, this]);
  }

  end(): void {
    listed.set(listed.value.filter((work) => work !== this));
  }

  /** The view no longer needs the result. */
  abort(): void {
    this.end();
    this.control.abort();
  }

  /** The user no longer wants to wait. */
  cancel(): void {
    this.control.abort();
    this.onCancel();
    listed.set([...listed.value]);
  }
}

/** Notes how far one request of the work with a signal is. */
export function reportProgress(signal: AbortSignal, request: object, progress: Progress = {}): void {
  listed.value.find((work) => work.signal === signal)?.progress.set(request, progress);
  listed.set([...listed.value]);
}

export function useWork(): Work[] {
  return useStore(listed);
}
