// Reads spans of language models: OpenTelemetry's conventions (https://opentelemetry.io/docs/specs/semconv/gen-ai/),
// Vercel's AI SDK and OpenInference.

import { textAt, textOf, type Attribute } from '../api/values';
import { listed, message, part, partsIn, toolCall, type Message } from './messages';
import { numbered, type Fields } from './numbered';
import { openInferenceConversation } from './openInference';
import type { Details } from './otlp';
import { vercelConversation } from './vercelAi';

export interface Usage {
  model?: string;
  /** Tokens. */
  input?: number;
  output?: number;
}

const MODEL = [
  'gen_ai.response.model',
  'gen_ai.request.model',
  'ai.response.model',
  'ai.model.id',
  'llm.model_name',
  'llm.response.model',
  'llm.request.model',
  'embedding.model_name',
];
const INPUT_TOKENS = [
  'gen_ai.usage.input_tokens',
  'gen_ai.usage.prompt_tokens',
  'ai.usage.inputTokens',
  'ai.usage.promptTokens',
  'ai.usage.tokens',
  'llm.token_count.prompt',
];
const OUTPUT_TOKENS = [
  'gen_ai.usage.output_tokens',
  'gen_ai.usage.completion_tokens',
  'ai.usage.outputTokens',
  'ai.usage.completionTokens',
  'llm.token_count.completion',
];
/** Counts of input tokens that were read from a provider's cache, and that were written to it. */
const CACHED_TOKENS = [
  /(cache_?read([._]?input)?_?tokens|cached_?(input_?|content_?)?token(s|_?count)|[._]cache_read)$/i,
  /(cache_?(creation|write)([._]?input)?_?tokens|[._]cache_write)$/i,
];
/** On a span that names a model, tokens may also have the keys of a provider's API, such as `usage.prompt_tokens`. */
const PROVIDERS_INPUT = /^(\w+\.)?(response\.)?(usage(_?metadata)?[._])?(input|prompt)_?token(s|_?count)$/i;
const PROVIDERS_OUTPUT =
  /^(\w+\.)?(response\.)?(usage(_?metadata)?[._])?(output|completion|candidates)_?token(s|_?count)$/i;
export const TOOL_NAME = ['gen_ai.tool.name', 'ai.toolCall.name', 'tool.name'];

export function usageOf(attributes: Attribute[]): Usage {
  // Most spans are not of models, and this runs for each span of a trace.
  const own = attributes.filter(({ key }) => /^(gen_ai|ai|llm|embedding)\./.test(key));
  const texts = (keys: string[]) => (own.length > 0 ? keys.map((key) => textAt(own, key)) : []);
  const model = texts(MODEL).find(Boolean);
  const tokens = (keys: string[], ofProviders: RegExp) => {
    const others = model ? attributes.filter(({ key }) => ofProviders.test(key) && !/cache|max/i.test(key)) : [];
    const count = [...texts(keys), ...others.map(({ value }) => textOf(value))].find((text) =>
      /^\d+$/.test(text ?? ''),
    );
    return count === undefined ? undefined : Number(count);
  };
  const reported = tokens(INPUT_TOKENS, PROVIDERS_INPUT);
  const cached = CACHED_TOKENS.reduce((sum, keys) => {
    const text = textOf((model ? attributes : own).find(({ key }) => keys.test(key))?.value);
    return sum + (/^\d+$/.test(text) ? Number(text) : 0);
  }, 0);
  // By the conventions, the input includes cached tokens. Some libraries report only the others.
  const input = cached > (reported ?? 0) ? cached + (reported ?? 0) : reported;
  return { model, input, output: tokens(OUTPUT_TOKENS, PROVIDERS_OUTPUT) };
}

/** Such a span names the agent's model, but does not call it. */
export function createsAgent(attributes: Attribute[]): boolean {
  return textAt(attributes, 'gen_ai.operation.name') === 'create_agent';
}

export function runsTool(attributes: Attribute[]): boolean {
  return (
    textAt(attributes, 'gen_ai.operation.name') === 'execute_tool' ||
    textAt(attributes, 'openinference.span.kind') === 'TOOL' ||
    textAt(attributes, 'ai.toolCall.name') !== undefined
  );
}

/** The conversation of a span. Libraries may write several conventions, so input and output each come from one. */
export function conversationOf(details: Details): Message[] {
  const fields: Fields = new Map(details.attributes.map(({ key, value }) => [key, textOf(value)]));
  const all = [genAiConversation(details, fields), vercelConversation(fields), openInferenceConversation(fields)];
  const side = (isOutput: boolean) =>
    all.map((messages) => messages.filter((one) => one.isOutput === isOutput)).find(({ length }) => length > 0) ?? [];
  return [...side(false), ...side(true)];
}

/** From the current attributes, the older numbered ones, or events. */
function genAiConversation({ attributes, events }: Details, fields: Fields): Message[] {
  const all = [...attributes, ...events.flatMap((event) => event.attributes)];
  const text = (key: string) => textAt(all, `gen_ai.${key}`);
  return [
    ...message('system', false, partsIn(text('system_instructions'))),
    ...listed(text('input.messages'), false),
    ...listed(text('prompt'), false),
    ...numbered(fields, 'gen_ai.prompt').map((one) => numberedMessage(one, false)),
    ...events.flatMap(({ name, attributes: own }) => {
      const [isMessage, role] = /^gen_ai\.(?:(system|user|assistant|tool)\.message|choice)$/.exec(name) ?? [];
      const content = ['content', 'message', 'gen_ai.event.content'].map((key) => textAt(own, key)).find(Boolean);
      return isMessage ? message(role ?? 'assistant', !role, partsIn(content)) : [];
    }),
    ...listed(text('output.messages'), true),
    ...listed(text('completion'), true),
    ...numbered(fields, 'gen_ai.completion').map((one) => numberedMessage(one, true)),
    ...toolCall(text('tool.name'), text('tool.call.arguments'), text('tool.call.result')),
  ];
}

function numberedMessage(fields: Fields, isOutput: boolean): Message {
  const calls = numbered(fields, 'tool_calls').map((call) => ({
    label: `calls ${call.get('name') ?? 'tool'}`,
    text: call.get('arguments') ?? '',
  }));
  return {
    role: fields.get('role') ?? (isOutput ? 'assistant' : 'user'),
    isOutput,
    parts: [...part(fields.get('content')), ...calls],
  };
}
