import { askJson } from '../../api/client';
import { visible } from '../../api/values';
import { timeRange } from '../../parts/format';
import { useAnswer } from '../../state/answer';
import { rangeOf } from '../../state/range';
import { useView } from '../../state/url';

/** The last period in which a tenant's spans were refused. Times are in RFC 3339. */
interface Refusal {
  tenant: string;
  since: string;
  until: string;
  reason: string;
  service?: string;
  bytesPerSecond?: number;
}

/** Says so if the tenant's spans were refused in the view's time range, or at any time. */
export function RefusalNote({ until, anyTime }: { until: string; anyTime: boolean }) {
  const view = useView();
  const { start, end } = rangeOf(view);
  const { value } = useAnswer(
    (signal) => askJson<{ refusals: Refusal[] }>('api/status/refusals', {}, signal),
    [until, view.tenant],
    { inBackground: true },
  );
  const shown = (value?.refusals ?? []).filter(
    ({ since, until }) => anyTime || (Date.parse(since) <= 1000 * end && Date.parse(until) >= 1000 * start),
  );
  return (
    <>
      {shown.map(({ tenant, since, until, reason, service, bytesPerSecond }) => (
        <aside class="note outage refused" aria-label="Refused spans">
          <p role="status">
            <strong>
              {`Spans${tenant === 'single-tenant' ? '' : ` of ${tenant}`} were refused, ${timeRange(Date.parse(since), Date.parse(until))}.`}
            </strong>
            {visible(` They are missing unless their senders retried. Reason: ${reason}.`)}
            {bytesPerSecond !== undefined &&
              visible(
                ` ${service || 'A service without a name'} sent most, up to ${bytesPerSecond.toLocaleString('en')} bytes per second.`,
              )}
          </p>
        </aside>
      ))}
    </>
  );
}
