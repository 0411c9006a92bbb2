import type { ServerSettings } from '../../api/server';
import { visible } from '../../api/values';
import { amount, count, time } from '../../parts/format';
import { Service } from '../../parts/Parts';
import { queryOf } from '../../query/conditions';
import { linkTo } from '../../state/url';
import { LogRecords, type LogRecordCounts } from './LogRecords';

interface Counts {
  receivedSpans: number;
  refusedSpans: number;
  truncatedAttributes: number;
  /** Times are in RFC 3339. */
  lastSeen?: string;
  lastLogs?: string;
  lastRefused?: string;
  lastRefusal?: string;
}

/** The response of `/status/ingest`. */
export interface Ingest extends Counts {
  since: string;
  services: (Counts & { tenant: string; service: string })[];
  logRecords?: LogRecordCounts;
  /** Web pages whose spans were refused; `setting` is the key that would allow them. */
  refusedOrigins?: { origin: string; setting: string; requests: number; lastRefused: string }[];
  /** Requests that were refused for their token. Their spans were not read. */
  refusedTokens?: { requests: number; lastRefused: string; lastRefusal: string };
}

/** From this share on, a disk is shown as nearly full. */
const FULL = 0.9;

function timeOf(text: string | undefined): string {
  return text ? time(Date.parse(text)) : '–';
}

/** Spans that this process has received, truncated and refused; services with losses first. */
export function Arrivals({ ingest, isAlone }: { ingest: Ingest; isAlone: boolean }) {
  const tenants = ingest.services.some(({ tenant }) => tenant !== 'single-tenant');
  const losses = (counts: Counts) => counts.refusedSpans + counts.truncatedAttributes;
  return (
    <section class="arrivals">
      <h2>{`Spans ${isAlone ? '' : 'at this replica '}since ${timeOf(ingest.since)}`}</h2>
      {ingest.refusedTokens && <RefusedTokens {...ingest.refusedTokens} />}
      {ingest.refusedOrigins?.map(({ origin, setting, requests, lastRefused }) => (
        <p class="note problem">
          {`${count(requests, 'request')} from pages of ${visible(origin)} ${requests === 1 ? 'was' : 'were'} refused, the last at ${timeOf(lastRefused)}. To accept their spans, add this origin to `}
          <code>{setting}</code>.
        </p>
      ))}
      <table>
        <thead>
          <tr>
            <th scope="col">Service</th>
            <th scope="col">Received</th>
            <th scope="col">Not stored</th>
            <th scope="col">Values cut</th>
            <th scope="col">Last seen</th>
            <th scope="col">Last logs</th>
          </tr>
        </thead>
        <tbody>
          <tr class="all">
            <th scope="row">All</th>
            <Cells counts={ingest} />
          </tr>
          {[...ingest.services]
            .sort((a, b) => losses(b) - losses(a))
            .map((one) => (
              <tr>
                <th scope="row">
                  <a
                    href={linkTo({
                      ...(tenants && { tenant: one.tenant }),
                      q: queryOf([
                        { field: 'resource.service.name', operator: '=', value: JSON.stringify(one.service) },
                      ]),
                    })}
                  >
                    <Service name={one.service || 'unnamed'} />
                  </a>
                  {tenants && <span class="hint">{` ${visible(one.tenant)}`}</span>}
                  {one.lastRefusal && <p class="why">{`${timeOf(one.lastRefused)}: ${visible(one.lastRefusal)}`}</p>}
                </th>
                <Cells counts={one} />
              </tr>
            ))}
        </tbody>
      </table>
      {ingest.truncatedAttributes > 0 && (
        <p class="hint">
          Values are truncated at <code>distributor.max_attribute_bytes</code>.
        </p>
      )}
      {ingest.logRecords && <LogRecords counts={ingest.logRecords} />}
    </section>
  );
}

function RefusedTokens({ requests, lastRefused, lastRefusal }: NonNullable<Ingest['refusedTokens']>) {
  return (
    <p class="note problem">
      {`${count(requests, 'request')} without a valid token ${requests === 1 ? 'was' : 'were'} refused, which the table does not count. The last, at ${timeOf(lastRefused)}: ${visible(lastRefusal)}`}
    </p>
  );
}

function Cells({ counts }: { counts: Counts }) {
  return (
    <>
      <td>{counts.receivedSpans.toLocaleString('en')}</td>
      {[counts.refusedSpans, counts.truncatedAttributes].map((lost) => (
        <td class={lost > 0 ? 'wrongs' : ''}>{lost.toLocaleString('en')}</td>
      ))}
      <td>{timeOf(counts.lastSeen)}</td>
      <td>{counts.lastLogs ? timeOf(counts.lastLogs) : 'none'}</td>
    </>
  );
}

/** How full the server's disks are. Folders on file systems of the same size are taken to share one. */
export function Disks({ disks }: { disks: NonNullable<ServerSettings['disks']> }) {
  const gigabytes = (bytes: number) => `${Number((bytes / 1e9).toPrecision(3))} GB`;
  const shared = disks.every(
    ({ totalBytes, usableBytes }) =>
      totalBytes === disks[0]!.totalBytes && Math.abs(usableBytes - disks[0]!.usableBytes) < totalBytes / 1000,
  );
  return (
    <>
      <h2>Disk</h2>
      {(shared ? disks.slice(0, 1) : disks).map(({ use, totalBytes, usableBytes }) => (
        <label class="disk">
          <meter value={1 - usableBytes / totalBytes} high={FULL} optimum={0} />
          <span class={usableBytes < (1 - FULL) * totalBytes ? 'wrongs' : ''}>
            {`${shared ? '' : `${use}: `}${amount(1 - usableBytes / totalBytes, 'share')} full, ${gigabytes(usableBytes)} of ${gigabytes(totalBytes)} free`}
          </span>
        </label>
      ))}
    </>
  );
}
