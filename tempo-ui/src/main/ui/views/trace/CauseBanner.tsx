import type { Diagnosis } from '../../api/cause';
import { Failure, outcomeLabel } from '../../parts/Failure';
import { count } from '../../parts/format';

/** Why the request failed; or, more quietly, its first error. The other errors unfold below it. */
export function CauseBanner({ diagnosis, onSelect }: { diagnosis: Diagnosis; onSelect(spanId: string): void }) {
  const { cause, otherErrors = [], otherErrorCount = 0 } = diagnosis;
  const first = cause ?? otherErrors[0];
  if (!first) {
    return null;
  }
  const others = otherErrors.filter((origin) => origin !== first);
  return (
    <>
      <button type="button" class={cause ? 'cause' : 'cause handled'} onClick={() => onSelect(first.spanID)}>
        <Failure origin={first} label={outcomeLabel(diagnosis)} />
        <kbd title="The key that goes there">e</kbd>
      </button>
      {others.length > 0 && (
        <details class="other-errors">
          <summary>{`and ${count(cause ? otherErrorCount : otherErrorCount - 1, 'other error')}`}</summary>
          {others.map((origin) => (
            <button type="button" class="cause handled" onClick={() => onSelect(origin.spanID)}>
              <Failure origin={origin} label={cause ? 'Also' : outcomeLabel(diagnosis)} />
            </button>
          ))}
        </details>
      )}
    </>
  );
}
