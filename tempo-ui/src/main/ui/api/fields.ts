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
