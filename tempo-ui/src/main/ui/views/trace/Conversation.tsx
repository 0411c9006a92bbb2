import { useMemo } from 'preact/hooks';

import { textAt, visible } from '../../api/values';
import { LongText } from '../../parts/LongText';
import { conversationOf, usageOf } from '../../trace/genAi';
import type { Details } from '../../trace/otlp';
import { prettyPrint } from '../../trace/prettyPrint';

/** The model, tokens and messages of a span that calls a language model or a tool; nothing for other spans. */
export function Conversation({ details }: { details: Details }) {
  const { model, input, output } = usageOf(details.attributes);
  const messages = useMemo(() => conversationOf(details), [details]);
  const figures = Object.entries({
    Model: model && visible(model),
    'Tokens in': input?.toLocaleString('en'),
    'Tokens out': output?.toLocaleString('en'),
  }).filter(([, value]) => value);
  return (
    <>
      {figures.length > 0 && (
        <dl class="figures">
          {figures.map(([name, value]) => (
            <div>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ))}
        </dl>
      )}
      {model &&
        messages.length === 0 &&
        !/embed/i.test(textAt(details.attributes, 'gen_ai.operation.name') ?? model) && (
          <p class="hint">
            This span has no conversation. Some instrumentations, such as OpenTelemetry's for OpenAI, send it as log
            records, which this server does not store. It is shown if it is recorded on the span.
          </p>
        )}
      {messages.length > 0 && (
        <section>
          <h3>Conversation</h3>
          <ol class="conversation">
            {messages.map(({ role, isOutput, parts }) => (
              <li class={isOutput ? 'output' : ''}>
                <b>{`${visible(role)}${isOutput ? ' · output' : ''}`}</b>
                {parts.map(({ label, text }) => (
                  <div class={label && label !== 'reasoning' ? 'data' : ''}>
                    {label && <em>{`${visible(label)} `}</em>}
                    <LongText text={label && text.length > 60 ? prettyPrint(text) : text} />
                  </div>
                ))}
              </li>
            ))}
          </ol>
        </section>
      )}
    </>
  );
}
