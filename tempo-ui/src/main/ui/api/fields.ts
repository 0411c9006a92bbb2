/** Values of a field in TraceQL syntax. */
export interface FieldValues {
  values: string[];
  /** Whether the server has read only a sample of the time range. */
  isPartial: boolean;
}

export const NO_VALUES: FieldValues = { values: [], isPartial: false };

export function fieldName(scope: string, name: string): string {
  return `${scope}.${/^[\w.\-/]+$/.test(name) ? name : JSON.stringify(name)}`;
}

/**
 * An attribute, such as `span.x` or `.x`, as that of the trace or of the parent span.
 *
 * @param origin `trace.` or `parent.`
 */
export function onOtherSpan(origin: string, attribute: string): string {
  const name = attribute.replace(/^\./, '');
  // Without quotes, these would be read as a scope, or as an intrinsic that lacks its colon.
  const isAmbiguous = /^\w+\.(span|resource)\.|^trace\.(id|duration|rootName|rootService|outcome)$/.test(origin + name);
  return origin + (name !== attribute && isAmbiguous ? JSON.stringify(name) : name);
}
