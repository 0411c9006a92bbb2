/** A value of an attribute, as OTLP writes it in JSON. */
export interface Value {
  stringValue?: string;
  intValue?: string | number;
  doubleValue?: number | string;
  boolValue?: boolean;
  bytesValue?: string;
  arrayValue?: { values?: Value[] };
  kvlistValue?: { values?: Attribute[] };
}

export interface Attribute {
  key: string;
  value?: Value;
}

/** A value as display text; lists and maps as JSON. */
export function textOf(value: Value | undefined): string {
  if (value?.arrayValue || value?.kvlistValue) {
    return jsonOf(value);
  }
  return String(
    value?.stringValue ?? value?.intValue ?? value?.doubleValue ?? value?.boolValue ?? value?.bytesValue ?? '',
  );
}

/** The text of the last attribute with a key; undefined if there is none. */
export function textAt(attributes: Attribute[] | undefined, key: string): string | undefined {
  const attribute = attributes?.findLast((one) => one.key === key);
  return attribute && textOf(attribute.value);
}

/** A value in TraceQL syntax; undefined for lists and the like, which cannot be compared. */
export function literalOf(value: Value | undefined): string | undefined {
  if (value?.stringValue !== undefined) {
    return JSON.stringify(value.stringValue);
  }
  const scalar = value?.intValue ?? value?.doubleValue ?? value?.boolValue;
  return scalar === undefined ? undefined : String(scalar);
}

/**
 * A regular expression in TraceQL syntax for texts that contain these words in this order.
 */
export function containing(words: string): string {
  const quoted = words.replace(/[.*+?^${}()|[\]\\]/g, '\\$&').replace(/\s+/g, '.*');
  return JSON.stringify(`(?i).*${quoted}.*`);
}

/** Serialized by hand, because a JavaScript number cannot hold every 64-bit integer. */
function jsonOf(value: Value | undefined): string {
  if (value?.arrayValue) {
    return `[${(value.arrayValue.values ?? []).map(jsonOf).join(',')}]`;
  }
  if (value?.kvlistValue) {
    return `{${(value.kvlistValue.values ?? []).map((entry) => `${JSON.stringify(entry.key)}:${jsonOf(entry.value)}`).join(',')}}`;
  }
  return value?.intValue === undefined
    ? JSON.stringify(value?.stringValue ?? value?.doubleValue ?? value?.boolValue ?? value?.bytesValue ?? null)
    : String(value.intValue);
}

const CONTROLS = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/g;

/** Text from a span, with characters that would hide or reorder other text made visible. */
export function visible(text: string): string {
  return text.replace(CONTROLS, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
