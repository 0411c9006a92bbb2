// Messages to and from language models, in the JSON forms of OpenTelemetry, OpenAI, Anthropic and Vercel's AI SDK.

export interface Message {
  role: string;
  /** Whether the model or the tool produced it in this span. */
  isOutput: boolean;
  parts: Part[];
}

/** A part without a label is plain text. */
export interface Part {
  label?: string;
  text: string;
}

export type Json = Record<string, unknown>;

/** One message, or none if it has no parts. */
export function message(role: string, isOutput: boolean, parts: Part[]): Message[] {
  return parts.length > 0 ? [{ role, isOutput, parts }] : [];
}

/** One part, or none without a text. */
export function part(text: string | undefined, label?: string): Part[] {
  return text ? [{ label, text }] : [];
}

/** The messages of a span that runs a tool. */
export function toolCall(name = 'tool', input: string | undefined, result: string | undefined): Message[] {
  return [
    ...message('assistant', false, part(input, `calls ${name}`)),
    ...message('tool', true, part(result, 'result')),
  ];
}

/** A text that is not a list of messages, such as a truncated one, is shown unchanged. */
export function listed(text: string | undefined, isOutput: boolean): Message[] {
  const list = parsed(text ?? '');
  return Array.isArray(list)
    ? messagesIn(list, isOutput)
    : message(isOutput ? 'output' : 'input', isOutput, part(text));
}

export function messagesIn(list: unknown[], isOutput: boolean): Message[] {
  return (list as (Json | null)[]).map((one) => ({
    role: asText(one?.role ?? 'unknown'),
    isOutput,
    parts: partsOf(one?.parts ?? one),
  }));
}

/** The parts of a text that may be JSON. */
export function partsIn(text: string | undefined): Part[] {
  return text ? partsOf(parsed(text) ?? text) : [];
}

export function partsOf(value: unknown): Part[] {
  if (Array.isArray(value)) {
    return value.flatMap(partsOf);
  }
  if (typeof value !== 'object' || value === null) {
    return value === null || value === undefined ? [] : [{ text: asText(value) }];
  }
  const json = value as Json;
  const type = asText(json.type).replace('-', '_');
  if (type === 'tool_call_response' || type === 'tool_result') {
    const output = json.output as Json | null | undefined;
    return [{ label: 'result', text: asText(json.response ?? json.result ?? json.content ?? output?.value ?? output) }];
  }
  const isCall = type === 'tool_call' || type === 'tool_use' || (type === '' && json.toolName !== undefined);
  const call = isCall ? json : (json.function as Json | undefined);
  if (call) {
    return [
      { label: `calls ${asText(call.name ?? call.toolName)}`, text: asText(call.arguments ?? call.input ?? call.args) },
    ];
  }
  if (type === 'text' || type === 'reasoning') {
    return [{ label: type === 'reasoning' ? type : undefined, text: asText(json.content ?? json.text) }];
  }
  return type === '' && (json.content ?? json.tool_calls)
    ? partsOf([json.content, json.tool_calls])
    : [{ label: asText(json.type ?? 'data'), text: asText(json) }];
}

function asText(value: unknown): string {
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? '');
}

/** Undefined unless the text is a JSON list or object. Numbers keep their digits in browsers that support it. */
export function parsed(text: string): unknown {
  const { rawJSON } = JSON as { rawJSON?(source: string): unknown };
  try {
    return /^\s*[[{]/.test(text)
      ? JSON.parse(text, (_, value: unknown, context?: { source?: string }) =>
          typeof value === 'number' && rawJSON && context?.source ? rawJSON(context.source) : value,
        )
      : undefined;
  } catch {
    return undefined;
  }
}
