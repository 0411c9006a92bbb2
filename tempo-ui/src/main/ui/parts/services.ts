import { SERVICE } from '../api/releases';
import { conditionText, FULL_SERVICE, type Condition } from '../query/conditions';
import { linkTo, type View } from '../state/url';

/** The page of a service, by its name in the server's responses, with the query and time range of a view. */
export function serviceLink(service: string, { q, since, start, end }: View): string {
  return linkTo({ p: 'service', service, q, since, start, end });
}

/** Selects the spans of a service. A name with a slash may have a namespace. */
export function serviceCondition(service: string): Condition {
  const named = { field: SERVICE, operator: '=', value: service ? JSON.stringify(service) : 'nil' };
  const either = `(${conditionText(named)} || ${conditionText({ ...named, field: FULL_SERVICE })})`;
  return service.includes('/') ? { field: '', operator: '', value: either } : named;
}
