import { countsExactly } from '../state/estimates';
import { reportEstimate } from '../state/work';
import { askJson } from './client';

/** The fields of any response that this module looks at. */
interface Estimates {
  sampledShare?: number;
  incidents?: { harm: string }[];
}

/** Of more traces than this, the server reads only a sample and those with errors. */
export const MAX_TRACES = 1_000_000;

/** Sends a request to a route of the diagnosis, within the budget unless the view counts exactly. */
export async function askDiagnosis<T>(
  path: string,
  parameters: Record<string, string | number | undefined>,
  signal: AbortSignal,
): Promise<T> {
  const maxTraces = countsExactly() ? undefined : MAX_TRACES;
  const answer = await askJson<T & Estimates>(path, { ...parameters, maxTraces }, signal);
  if (answer.sampledShare !== undefined) {
    reportEstimate(signal);
  }
  // The server writes these texts without thousands separators.
  for (const incident of answer.incidents ?? []) {
    incident.harm = incident.harm.replace(/(?<=^about )\d+/, (digits) => Number(digits).toLocaleString('en'));
  }
  return answer;
}
