import type { Diagnosis, ErrorOrigin } from '../api/cause';
import { visible } from '../api/values';
import { Service } from './Parts';

/** One line about a failed span: where it failed, and with which exception and message. Only a cause has no label. */
export function Failure({ origin, label }: { origin: ErrorOrigin; label?: string }) {
  const { serviceName, name, exceptionType, message, peer, waitingFor, uncertain } = origin;
  return (
    <>
      {label ? (
        <span class="hint">{label}</span>
      ) : (
        <span class="cross" role="img" aria-label="Cause">
          ✕
        </span>
      )}
      {!label && uncertain && (
        <span class="hint" title="The trace does not prove that this error made the request fail">
          Probably
        </span>
      )}
      <Service name={serviceName || 'unnamed'} />
      <span class="where">{visible(withPeer(name ?? '', peer, message))}</span>
      <span class="why" title={visible([exceptionType, message].filter(Boolean).join(': '))}>
        {exceptionType && <strong>{`${visible(simpleName(exceptionType))} `}</strong>}
        {visible(message ?? (exceptionType ? '' : 'failed without a message'))}
      </span>
      {waitingFor && <span class="where">{`while waiting for ${visible(waitingFor)}`}</span>}
    </>
  );
}

/** The label of a trace's cause or first error. */
export function outcomeLabel({ outcome }: Diagnosis): string | undefined {
  return (
    outcome &&
    {
      failed: undefined,
      refused: 'Refused',
      cancelled: 'Cancelled',
      handled: 'Handled',
      undecided: 'Effect unknown',
      background: 'In the background',
    }[outcome]
  );
}

/** The name of an exception's type without its package. */
export function simpleName(type: string): string {
  return /^[\w$]+(\.[\w$]+)+$/.test(type) ? type.slice(type.lastIndexOf('.') + 1) : type;
}

/** The name of an operation with the host that it called, unless the message names that. */
export function withPeer(name: string, peer = '', message = ''): string {
  return message.includes(peer) ? name : `${name} to ${peer}`;
}
