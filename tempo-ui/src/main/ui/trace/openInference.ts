// Reads the attributes of OpenInference: https://github.com/Arize-ai/openinference/blob/main/spec/semantic_conventions.md

import { message, part, toolCall, type Message, type Part } from './messages';
import { numbered, type Fields } from './numbered';

export function openInferenceConversation(span: Fields): Message[] {
  const kind = span.get('openinference.span.kind');
  const [input, output] = [span.get('input.value'), span.get('output.value')];
  if (kind === 'TOOL') {
    return toolCall(span.get('tool.name'), input, output);
  }
  // Chains and agents have only these values; a call to a model has them besides its messages.
  const side = (name: string, isOutput: boolean, value: string | undefined) => {
    const messages = numbered(span, `llm.${name}_messages`).map((one) => ({
      role: one.get('message.role') ?? (isOutput ? 'assistant' : 'user'),
      isOutput,
      parts: partsOf(one),
    }));
    return messages.length > 0 || !kind ? messages : message(name, isOutput, part(value));
  };
  return [...side('input', false, input), ...side('output', true, output)];
}

function partsOf(one: Fields): Part[] {
  const call = (name: string | undefined, text = '') => (name ? [{ label: `calls ${name}`, text }] : []);
  return [
    ...part(one.get('message.content')),
    ...numbered(one, 'message.contents').flatMap((content) => [
      ...part(content.get('message_content.text')),
      ...part(content.get('message_content.image.image.url'), 'image'),
    ]),
    ...numbered(one, 'message.tool_calls').flatMap((tool) =>
      call(tool.get('tool_call.function.name'), tool.get('tool_call.function.arguments')),
    ),
    ...call(one.get('message.function_call_name'), one.get('message.function_call_arguments_json')),
  ];
}
