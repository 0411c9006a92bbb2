import { reportGaps } from '../state/missing';
import { noteRefusals } from '../state/refused';
import { noteServerTime } from '../state/serverClock';
import { askForSignIn, noteTenant } from '../state/signIn';
import { currentView } from '../state/url';

/** A range in a query: line and column start at one; column and length are in code points. */
export interface Place {
  line: number;
  column: number;
  length: number;
}

const PROBLEM_PREFIX = 'urn:tempo:problem:';

/** The server's problem types that the page acts on, and the last four, which are its own. */
export type ProblemType =
  | 'invalid-query'
  | 'tenant-required'
  | 'overloaded'
  | 'timeout'
  | 'unavailable'
  | 'too-large'
  | 'no-answer'
  | 'no-stream'
  | 'signed-out'
  | 'refused-by-proxy';

/** For errors without a type, such as those of a proxy. */
const TYPES_BY_STATUS: Record<number, ProblemType> = {
  429: 'overloaded',
  502: 'unavailable',
  503: 'unavailable',
  504: 'timeout',
};

/** An error response, with the position if it is an error in a query. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly type: ProblemType | undefined = TYPES_BY_STATUS[status],
    readonly place?: Place,
  ) {
    super(message);
  }

  /** Whether the same request may succeed later. */
  get isTemporary(): boolean {
    return (
      this.type === 'no-answer' || this.type === 'overloaded' || this.type === 'timeout' || this.type === 'unavailable'
    );
  }

  /** Whether the server requires a tenant id. */
  get wantsTenant(): boolean {
    return this.type === 'tenant-required';
  }
}

/** Whether a failure may mean that the server is down. A response that breaks off gives a `TypeError`. */
export function isOutage(failure: unknown): boolean {
  return (
    failure instanceof TypeError ||
    (failure instanceof ApiError && failure.isTemporary && failure.type !== 'overloaded')
  );
}

type Parameters = Record<string, string | number | undefined>;

/** API paths are relative to the page, so they work under any proxy prefix. */
export function apiAddress(path: string, parameters: Parameters = {}): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    if (value !== undefined && value !== '') {
      query.set(name, String(value));
    }
  }
  return `../${path}${query.size > 0 ? `?${query}` : ''}`;
}

/** The operator pages are at the root of the server. */
export function rootAddress(path: string): string {
  return (document.documentElement.dataset.root ?? '../') + path;
}

function tenantHeader(): string | undefined {
  const { tenant } = currentView();
  // The server checks the rest, but a header cannot carry these characters.
  if (tenant && /[^ -~]/.test(tenant)) {
    throw new ApiError(400, `"${tenant}" is not a tenant id: an id has only ASCII characters.`);
  }
  return tenant;
}

/** Sends a request; a failure is an {@link ApiError} with a message for the user. */
export async function ask(address: string, options: RequestInit = {}): Promise<Response> {
  const headers = new Headers({
    Accept: '*/*, application/problem+json',
    ...(options.headers as Record<string, string>),
  });
  const tenant = headers.has('X-Scope-OrgID') ? undefined : tenantHeader();
  if (tenant) {
    headers.set('X-Scope-OrgID', tenant);
  }
  const response = await send(address, { ...options, headers });
  if (response.ok) {
    noteServerTime(response.headers.get('date'));
    reportGaps(response.headers, options.signal);
    noteRefusals(response.headers);
    noteTenant(tenant, response.headers);
    return response;
  }
  const error = await errorOf(response);
  if (error.status !== 401 || error.wantsTenant) {
    throw error;
  }
  askForSignIn(
    response.headers.get('www-authenticate')?.includes('realm="tempo"')
      ? { by: 'server', reason: error.message.startsWith('a token is required') ? undefined : error.message }
      : { by: 'proxy' },
  );
  throw new ApiError(401, 'You are not signed in.', 'signed-out');
}

/** Sends a request once, and returns the response regardless of its status. */
export async function send(address: string, options: RequestInit = {}): Promise<Response> {
  try {
    return await fetch(address, { ...options, redirect: 'manual' });
  } catch (failure) {
    if (options.signal?.aborted && (failure as Error).name !== 'TimeoutError') {
      throw failure;
    }
    throw new ApiError(0, 'The server did not respond.', 'no-answer');
  }
}

export async function errorOf(response: Response): Promise<ApiError> {
  if (response.type === 'opaqueredirect') {
    // The API never redirects; a proxy does, to its login page.
    return new ApiError(401, 'Your sign-in at the proxy has ended.');
  }
  const text = (await response.text()).trim();
  const type = response.headers.get('content-type') ?? '';
  if (type.includes('problem+json')) {
    const problem = JSON.parse(text) as { type?: string; detail: string } & Partial<Place>;
    const name = problem.type?.replace(PROBLEM_PREFIX, '') as ProblemType | undefined;
    return new ApiError(response.status, problem.detail, name, problem.line ? (problem as Place) : undefined);
  }
  // This server's own refusals are plain text, and name the token.
  const isProxys = response.status === 403 && !text.startsWith('token ');
  return new ApiError(
    response.status,
    type.includes('html') || !text ? `The server responded with status ${response.status}.` : text,
    isProxys ? 'refused-by-proxy' : undefined,
  );
}

export async function askJson<T>(path: string, parameters?: Parameters, signal?: AbortSignal): Promise<T> {
  return (await jsonResponse(path, parameters, signal)).json() as Promise<T>;
}

/** The raw bytes of a JSON response, for parsing elsewhere. */
export async function askBytes(path: string, parameters?: Parameters, signal?: AbortSignal): Promise<ArrayBuffer> {
  return (await jsonResponse(path, parameters, signal)).arrayBuffer();
}

export function askProtobuf(path: string, parameters?: Parameters, signal?: AbortSignal): Promise<Response> {
  return typedResponse('protobuf', path, parameters, signal);
}

function jsonResponse(path: string, parameters?: Parameters, signal?: AbortSignal): Promise<Response> {
  return typedResponse('json', path, parameters, signal);
}

async function typedResponse(
  type: 'json' | 'protobuf',
  path: string,
  parameters?: Parameters,
  signal?: AbortSignal,
): Promise<Response> {
  const response = await ask(apiAddress(path, parameters), {
    // A request that can be aborted may outlast the server's time limit, as a stream does.
    headers: { Accept: `application/${type}, application/problem+json`, ...(signal && { Prefer: 'wait=86400' }) },
    signal,
  });
  if (!response.headers.get('content-type')?.includes(type)) {
    throw new ApiError(response.status, 'The response did not come from tempo. Reload the page to sign in.');
  }
  return response;
}
