import { Analysis } from './analysis';

type Method = keyof Analysis;

/** The asynchronous interface of an {@link Analysis}, in the page or in a worker. */
export type Analyst = {
  [M in Method]: (...parameters: Parameters<Analysis[M]>) => Promise<ReturnType<Analysis[M]>>;
};

export interface Call {
  id: number;
  method: Method;
  parameters: unknown[];
}

export interface Reply {
  id: number;
  result?: unknown;
  failure?: string;
}

type Caller = (method: Method, parameters: unknown[]) => Promise<unknown>;

/** Bytes. Smaller input is parsed in less time than a worker takes to start. */
export const WORTH_A_WORKER = 1 << 17;

/**
 * Starts the analysis of one trace.
 *
 * @param isLarge whether to run it in a worker, so that it never blocks the page
 * @param signal ends it
 */
export function analyst(isLarge: boolean, signal: AbortSignal): Analyst {
  const call = isLarge ? inWorker(signal) : inPage();
  const methods = Object.getOwnPropertyNames(Analysis.prototype) as Method[];
  return Object.fromEntries(
    methods.map((method) => [method, (...parameters: unknown[]) => call(method, parameters)]),
  ) as unknown as Analyst;
}

function inPage(): Caller {
  const analysis = new Analysis();
  return async (method, parameters) => run(analysis, method, parameters);
}

export function run(analysis: Analysis, method: Method, parameters: unknown[]): unknown {
  return (analysis[method] as (...parameters: unknown[]) => unknown).apply(analysis, parameters);
}

function inWorker(signal: AbortSignal): Caller {
  signal.throwIfAborted(); // the worker would never be terminated
  const worker = new Worker(script(), { type: 'module' });
  const waiting = new Map<number, { resolve(result: unknown): void; reject(failure: Error): void }>();
  signal.addEventListener('abort', () => worker.terminate());
  worker.addEventListener('message', ({ data: { id, result, failure } }: MessageEvent<Reply>) => {
    const { resolve, reject } = waiting.get(id)!;
    waiting.delete(id);
    if (failure === undefined) {
      resolve(result);
    } else {
      reject(new Error(failure));
    }
  });
  worker.addEventListener('error', () =>
    waiting.forEach(({ reject }) =>
      reject(new Error('The browser could not start the script that reads large traces.')),
    ),
  );
  let calls = 0;
  return (method, parameters) =>
    new Promise((resolve, reject) => {
      waiting.set(++calls, { resolve, reject });
      // Buffers are transferred: the page does not read them again.
      const bytes = parameters.flatMap((one) =>
        one instanceof ArrayBuffer ? one : one instanceof Uint8Array ? one.buffer : [],
      );
      worker.postMessage({ id: calls, method, parameters } satisfies Call, bytes);
    });
}

interface TrustedTypes {
  createPolicy(name: string, rules: { createScriptURL(): string }): { createScriptURL(name: string): string };
}

let policy: ReturnType<TrustedTypes['createPolicy']> | undefined;

/** The URL of the worker's script. Browsers that support Trusted Types start no other script. */
function script(): string {
  const address = document.documentElement.dataset.worker!;
  const types = (globalThis as { trustedTypes?: TrustedTypes }).trustedTypes;
  policy ??= types?.createPolicy('worker', { createScriptURL: () => address });
  return policy?.createScriptURL(address) ?? address;
}
