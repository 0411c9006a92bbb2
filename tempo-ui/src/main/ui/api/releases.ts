import { conditionText, filterOf } from '../query/conditions';
import { wordsOf } from '../query/tokens';
import type { Range } from '../state/range';
import { labelOf, occupied, seriesOf, stepOf, type Series } from './metrics';

/** A version of a service that runs beside an earlier one, or after it. */
export interface Release {
  service: string;
  version: string;
  /** The version that appeared before it. */
  previous: string;
  /** The start of the step in which it first appears, in unix seconds; undefined if it is no newer than `previous`. */
  at?: number;
}

export const SERVICE = 'resource.service.name';
export const VERSION = 'resource.service.version';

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
 * @param withUnversioned whether spans without a version count as the version `''`
 */
export async function releasesOf(
  range: Range,
  place: string[],
  withUnversioned: boolean,
  signal: AbortSignal,
): Promise<Release[]> {
  const spans = [...(withUnversioned ? [] : [`${VERSION} != nil`]), ...place].join(' && ');
  const query = `{ ${spans} } | count_over_time() by (${SERVICE}, ${VERSION}) with (exemplars=false, sample=true)`;
  return releasesIn((await seriesOf(query, range, signal)).series ?? [], range);
}

/** Finds the releases in span counts by service and version. */
export function releasesIn(series: Series[], range: Range, step = stepOf(range)): Release[] {
  const versions = series
    .flatMap((one) => {
      const at = occupied([one], range, step)?.start;
      return at === undefined
        ? []
        : [{ service: labelOf(one, SERVICE) ?? '', version: labelOf(one, VERSION)?.replace(/^nil$/, '') ?? '', at }];
    })
    .sort((a, b) => b.at - a.at || b.version.localeCompare(a.version, 'en', { numeric: true }));
  return versions.flatMap(({ service, version, at }, i) => {
    const before = versions.slice(i + 1).find((other) => other.service === service);
    // The first step may be too short to have spans of all running versions.
    return before ? [{ service, version, previous: before.version, at: at > before.at + step ? at : undefined }] : [];
  });
}
