import { amount, duration, shortened } from '../../parts/format';
import { Operation, Service } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { linkTo, useView } from '../../state/url';
import { operationOf, serviceOf } from '../../trace/model';
import type { OpenTrace } from '../../trace/openTrace';

/** The calls that a trace repeats many times; each leads to its spans. */
export function Repeats({ open }: { open: OpenTrace }) {
  const view = useView();
  const { value } = useAnswer(async () => ({ trace: open.trace, repeats: await open.analyst.repeats() }), [open]);
  if (!value?.repeats.length) {
    return null;
  }
  const { trace, repeats } = value;
  return (
    <ul class="repeats" aria-label="Repeated calls">
      {repeats.map(({ place, calls, time }) => (
        <li>
          <a href={linkTo({ ...view, tab: undefined, find: operationOf(trace, place) })} title="Find these spans">
            <b>{`${calls.toLocaleString('en')} ×`}</b> <Service name={serviceOf(trace, place)} />{' '}
            <b>
              <Operation name={shortened(operationOf(trace, place), 160)} />
            </b>
            {`, ${duration(time)}, ${amount(time / trace.duration, 'share')} of the trace`}
          </a>
        </li>
      ))}
    </ul>
  );
}
