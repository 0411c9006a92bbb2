// Reads the attributes and events of OpenTelemetry's conventions for generative AI: https://opentelemetry.io/docs/specs/semconv/gen-ai/

import { textAt, type Attribute } from '../api/values';
import type { Details } from './otlp';

export interface Usage {
  model?: string;
  /** Tokens. */
  input?: number;
  output?: number;
}

export interface Message {
  role: string;
  /** Whether the model or the tool produced it in this span. */
  isOutput: boolean;
  /** A part without a label is plain text. */
  parts: { label?: string; text: string }[];
}

type Json = Record<string, unknown>;

export function usageOf(attributes: Attribute[]): Usage {
  const first = (...keys: string[]) => keys.map((key) => textAt(attributes, `gen_ai.${key}`)).find(Boolean);
  const tokens = (...keys: string[]) => (/^\d+$/.test(first(...keys) ?? '') ? Number(first(...keys)) : undefined);
  return {
    model: first('response.model', 'request.model'),
    input: tokens('usage.input_tokens', 'usage.prompt_tokens'),
    output: tokens('usage.output_tokens', 'usage.completion_tokens'),
  };
}

/** The conversation of a span, from the current attributes, the older numbered ones, or events. */
export function conversationOf({ attributes, events }: Details): Message[] {
  const all = [...attributes, ...events.flatMap((event) => event.attributes)];
  const single = (key: string, role: string, isOutput: boolean, label?: string): Message[] => {
    const text = textAt(all, key);
    return text ? [{ role, isOutput, parts: label ? [{ label, text }] : partsOf(parsed(text) ?? text) }] : [];
  };
  const tool = textAt(attributes, 'gen_ai.tool.name') ?? 'tool';
  return [
    ...single('gen_ai.system_instructions', 'system', false),
    ...listed(all, 'gen_ai.input.messages', false),
    ...listed(all, 'gen_ai.prompt', false),
    ...numbered(attributes, 'gen_ai.prompt', false),
    ...events.flatMap(({ name, attributes: fields }) => {
      const [isMessage, role] = /^gen_ai\.(?:(system|user|assistant|tool)\.message|choice)$/.exec(name) ?? [];
      const text = ['content', 'message', 'gen_ai.event.content'].map((key) => textAt(fields, key)).find(Boolean);
      return isMessage && text
        ? [{ role: role ?? 'assistant', isOutput: !role, parts: partsOf(parsed(text) ?? text) }]
        : [];
    }),
    ...listed(all, 'gen_ai.output.messages', true),
    ...listed(all, 'gen_ai.completion', true),
    ...numbered(attributes, 'gen_ai.completion', true),
    ...single('gen_ai.tool.call.arguments', 'assistant', false, `calls ${tool}`),
    ...single('gen_ai.tool.call.result', 'tool', true, 'result'),
  ];
}

/** A value that is not a list of messages, such as a truncated one, is shown unchanged. */
function listed(attributes: Attribute[], key: string, isOutput: boolean): Message[] {
  const text = textAt(attributes, key);
  const list = parsed(text ?? '');
  if (!Array.isArray(list)) {
    return text ? [{ role: isOutput ? 'output' : 'input', isOutput, parts: [{ text }] }] : [];
  }
  return list.map((message: Json | null) => ({
    role: asText(message?.role ?? 'unknown'),
    isOutput,
    parts: partsOf(message?.parts ?? message),
  }));
}

function numbered(attributes: Attribute[], prefix: string, isOutput: boolean): Message[] {
  const messages: Message[] = [];
  for (let i = 0; attributes.some(({ key }) => key.startsWith(`${prefix}.${i}.`)); i++) {
    const field = (name: string) => textAt(attributes, `${prefix}.${i}.${name}`);
    const parts: Message['parts'] = field('content') ? [{ text: field('content')! }] : [];
    for (let call = 0; field(`tool_calls.${call}.name`); call++) {
      parts.push({
        label: `calls ${field(`tool_calls.${call}.name`)}`,
        text: field(`tool_calls.${call}.arguments`) ?? '',
      });
    }
    messages.push({ role: field('role') ?? (isOutput ? 'assistant' : 'user'), isOutput, parts });
  }
  return messages;
}

function partsOf(value: unknown): Message['parts'] {
  if (Array.isArray(value)) {
    return value.flatMap(partsOf);
  }
  if (typeof value !== 'object' || value === null) {
    return value === null || value === undefined ? [] : [{ text: asText(value) }];
  }
  const part = value as Json;
  const call = part.type === 'tool_call' ? part : (part.function as Json | undefined);
  if (call) {
    return [{ label: `calls ${asText(call.name)}`, text: asText(call.arguments) }];
  }
  if (part.type === 'tool_call_response') {
    return [{ label: 'result', text: asText(part.response ?? part.result) }];
  }
  if (part.type === 'text' || part.type === 'reasoning') {
    return [{ label: part.type === 'reasoning' ? 'reasoning' : undefined, text: asText(part.content ?? part.text) }];
  }
  return part.type === undefined && (part.content ?? part.tool_calls)
    ? partsOf([part.content, part.tool_calls])
    : [{ label: asText(part.type ?? 'data'), text: asText(part) }];
}

function asText(value: unknown): string {
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? '');
}

/** Undefined unless the text is a JSON list or object. Numbers keep their digits in browsers that support it. */
function parsed(text: string): unknown {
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
