import type { ChangedError, Sides } from '../../api/changes';
import { visible } from '../../api/values';
import { shortened } from '../../parts/format';
import { Operation, Service } from '../../parts/Parts';
import { linkTo } from '../../state/url';

/** The errors that only one of two runs has. They may be chance, so they are not marked as regressions. */
export function ChangedErrors({ errors, sides }: { errors: ChangedError[]; sides: Sides }) {
  return errors.length === 0 ? null : (
    <ul class="findings changed-errors" aria-label="Errors that are new or gone">
      {errors.map(({ kind, service, operation, message, text, query, example }) => {
        const { range } = kind === 'new' ? sides.current : sides.baseline;
        const search = { q: query, start: String(range.start), end: String(range.end) };
        return (
          <li>
            <span class="kind">{kind === 'new' ? 'New error' : 'Error gone'}</span>
            <span class="subject">
              <Service name={service || 'unnamed'} /> <Operation name={operation} />
            </span>
            <b class="amounts">{text}</b>
            <span class="links">
              {example && (
                <a href={linkTo({ ...search, p: 'trace', id: example.traceID, span: example.spanID })}>Example</a>
              )}
              <a href={linkTo(search)}>Traces</a>
            </span>
            {message && (
              <p class="shared">
                <q>{visible(shortened(message, 240))}</q>
              </p>
            )}
          </li>
        );
      })}
    </ul>
  );
}
