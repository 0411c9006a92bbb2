// Reads the attributes of Vercel's AI SDK: https://ai-sdk.dev/docs/ai-sdk-core/telemetry

import {
  listed,
  message,
  messagesIn,
  parsed,
  part,
  partsIn,
  partsOf,
  toolCall,
  type Json,
  type Message,
} from './messages';
import type { Fields } from './numbered';

export function vercelConversation(span: Fields): Message[] {
  const first = (...keys: string[]) => keys.map((key) => span.get(`ai.${key}`)).find(Boolean);
  const sent = first('prompt.messages');
  return [
    ...(sent ? listed(sent, false) : prompt(first('prompt'))),
    ...message('assistant', true, [
      ...part(first('response.reasoning'), 'reasoning'),
      ...part(first('response.text', 'result.text')),
      ...part(first('response.object', 'result.object'), 'object'),
      ...partsIn(first('response.toolCalls', 'result.toolCalls')),
    ]),
    ...toolCall(
      first('toolCall.name'),
      first('toolCall.args', 'toolCall.input'),
      first('toolCall.result', 'toolCall.output'),
    ),
  ];
}

/** The arguments of `generateText` and its like. */
function prompt(text: string | undefined): Message[] {
  const json = parsed(text ?? '') as Json | undefined;
  const sent = json?.messages ?? json?.prompt;
  if (sent === undefined) {
    return listed(text, false);
  }
  return [
    ...message('system', false, partsOf(json!.system)),
    ...(Array.isArray(sent) ? messagesIn(sent, false) : message('user', false, partsOf(sent))),
  ];
}
