import { conditionText, filterOf } from '../query/conditions';
import { wordsOf } from '../query/tokens';
import type { Range } from '../state/range';
import { labelOf, occupied, seriesOf, stepOf, type Series } from './metrics';

/** A version of a service that runs beside an earlier one, or after it. */
export interface Release {
  service: string;
  /** Only if the service runs in several. */
  environment?: string;
  version: string;
  /** The version that appeared before it. */
  previous: string;
  /** The start of the step in which it first appears, in unix seconds; undefined if it is no newer than `previous`. */
  at?: number;
}

export const SERVICE = 'resource.service.name';
export const VERSION = 'resource.service.version';

const ENVIRONMENT = ['resource.deployment.environment.name', 'resource.deployment.environment'];
/** Stands for the environment of spans that name none. */
const UNNAMED = 'no environment';

/** The condition for the spans of a {@link Release.environment}. */
export function inEnvironment(name: string): string {
  return name === UNNAMED
    ? ENVIRONMENT.map((field) => `${field} = nil`).join(' && ')
    : ENVIRONMENT.map((field) => `${field} = ${JSON.stringify(name)}`).join(' || ');
}

/** Fields that say where services run. */
const PLACE = /^resource\.(?!service\.(name|version)$)|^\.(.*[._])?(environment|env|namespace|cluster|region|zone)\b/;

/** The conditions of a query that select an environment, a cluster or the like, whose releases have their own times. */
export function placeIn(query: string): string[] {
  return (filterOf(query) ?? []).map(conditionText).filter((condition) => {
    const fields = wordsOf(condition).filter(({ kind }) => kind === 'word');
    return fields.length > 0 && fields.every(({ text }) => PLACE.test(text));
  });
}

/** The service that a query asks for by name, if any. */
export function serviceIn(query: string): string | undefined {
  const named = filterOf(query)?.find(
    ({ field, operator }) => /^(resource)?\.service\.name$/.test(field) && operator === '=',
  );
  return named?.value.slice(1, -1);
}

/**
 * The releases of all services in a range and a {@link placeIn place}, the newest first.
 *
 * @param areCompared whether each environment has its own releases, and spans without a version count as the version `''`.
 *   Rollups cannot answer that
 */
export async function releasesOf(
  range: Range,
  place: string[],
  areCompared: boolean,
  signal: AbortSignal,
): Promise<Release[]> {
  const spans = [...(areCompared ? [] : [`${VERSION} != nil`]), ...place].join(' && ');
  const fields = [SERVICE, VERSION, ...(areCompared ? ENVIRONMENT : [])].join(', ');
  const query = `{ ${spans} } | count_over_time() by (${fields}) with (exemplars=false, sample=true)`;
  return releasesIn((await seriesOf(query, range, signal)).series ?? [], range);
}

/** Finds the releases in span counts by service, version and perhaps environment. */
export function releasesIn(series: Series[], range: Range, step = stepOf(range)): Release[] {
  const versions = series
    .flatMap((one) => {
      const at = occupied([one], range, step)?.start;
      const textOf = (field: string) => labelOf(one, field)?.replace(/^nil$/, '') ?? '';
      const environment = ENVIRONMENT.map(textOf).find(Boolean) ?? UNNAMED;
      return at === undefined
        ? []
        : [{ service: labelOf(one, SERVICE) ?? '', environment, version: textOf(VERSION), at }];
    })
    .sort((a, b) => b.at - a.at || b.version.localeCompare(a.version, 'en', { numeric: true }));
  return versions.flatMap(({ service, environment, version, at }, i) => {
    const before = versions
      .slice(i + 1)
      .find((other) => other.service === service && other.environment === environment && other.version !== version);
    const place = versions.some((other) => other.service === service && other.environment !== environment) && {
      environment,
    };
    // The first step may be too short to have spans of all running versions.
    return before
      ? [{ service, ...place, version, previous: before.version, at: at > before.at + step ? at : undefined }]
      : [];
  });
}
