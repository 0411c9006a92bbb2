import type { Cause } from '../api/search';
import { visible } from '../api/values';
import { Service } from './Parts';

/** One line about a failed span: where it failed, and with which exception and message. */
export function Failure({ cause: { serviceName, name, exceptionType, message } }: { cause: Cause }) {
  return (
    <>
      <span class="cross" role="img" aria-label="Cause">
        ✕
      </span>
      <Service name={serviceName || 'unnamed'} />
      <span class="where">{visible(name ?? '')}</span>
      <span class="why" title={visible([exceptionType, message].filter(Boolean).join(': '))}>
        {exceptionType && <strong>{`${visible(simpleName(exceptionType))} `}</strong>}
        {visible(message ?? (exceptionType ? '' : 'failed without a message'))}
      </span>
    </>
  );
}

/** The name of an exception's type without its package. */
export function simpleName(type: string): string {
  return /^[\w$]+(\.[\w$]+)+$/.test(type) ? type.slice(type.lastIndexOf('.') + 1) : type;
}
