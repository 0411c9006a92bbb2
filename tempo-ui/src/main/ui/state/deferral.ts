// The requests for a page's main content go first, so that the others do not compete with them for the server.

const MAX_DEFERRAL_MILLIS = 2000;

const pending = new Set<Promise<unknown>>();
let begun = 0;

/** Notes a request for the main content. */
export function leading(request: Promise<unknown>): void {
  const ended: Promise<unknown> = request.catch(() => {}).then(() => pending.delete(ended));
  pending.add(ended);
  begun++;
}

/** Resolves once the main content has arrived or failed, and after two seconds at the latest. */
export async function afterMainContent(): Promise<void> {
  const deadline = AbortSignal.timeout(MAX_DEFERRAL_MILLIS);
  const late = new Promise((resolve) => deadline.addEventListener('abort', resolve));
  let known: number;
  do {
    known = begun;
    await Promise.race([Promise.all(pending).then(afterEffects), late]);
  } while (begun > known && !deadline.aborted);
}

/** A response may lead to further requests. Effects send these, and Preact runs them after the next frame. */
async function afterEffects(): Promise<void> {
  for (let frames = 0; frames < 2; frames++) {
    await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  }
}
