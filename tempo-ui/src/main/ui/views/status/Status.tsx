import { useEffect } from 'preact/hooks';

import { ApiError, ask, askJson, rootAddress } from '../../api/client';
import type { ServerSettings } from '../../api/server';
import { time } from '../../parts/format';
import { Problem } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { useUnreachable } from '../../state/connection';
import { change, useView } from '../../state/url';
import { Alerts, type AlertStatus } from './Alerts';
import { Arrivals, Disks, type Ingest } from './Arrivals';
import type { Cluster } from './cluster';
import { Instances } from './Instances';
import { Paths } from './Paths';
import { Senders } from './Senders';
import { Stored, type StoredBlocks } from './Stored';
import { Verdict } from './Verdict';

interface Report {
  version: string;
  /** The reason if the process is not ready. */
  unready: string;
  /** Absent if the token lacks the role for the status pages. */
  cluster?: Cluster;
  isAlone: boolean;
  /** Absent without `alertmanager.url`. */
  alerts?: AlertStatus;
  /** Absent in a process without a distributor; an error if it cannot be read. */
  ingest?: Ingest | Error;
  disks: ServerSettings['disks'];
  stored?: StoredBlocks;
}

const AGAIN_MILLIS = 5000;
const MODES = { diff: 'What differs from the defaults', '': 'In use', defaults: 'Defaults' };

async function text(path: string, signal: AbortSignal): Promise<string> {
  return (await ask(rootAddress(path), { signal })).text();
}

async function report(signal: AbortSignal): Promise<Report> {
  const [build, unready, services, settings] = await Promise.all([
    askJson<{ buildVersion?: string }>('api/status/buildinfo', {}, signal),
    text('ready', signal).then(
      () => '',
      (failure: ApiError) => failure.message,
    ),
    text('status/services', signal).catch(unlessForbidden),
    ask('settings?stored', { signal }).then(
      (response) => response.json() as Promise<ServerSettings & Pick<Report, 'stored'>>,
    ),
  ]);
  const { disks, stored, mode } = settings;
  const known = { version: build.buildVersion ?? '', unready, disks, stored, isAlone: mode === undefined };
  if (services === undefined) {
    return known;
  }
  const [cluster, ingest, alerts] = await Promise.all([
    askStatus<Cluster>('cluster', signal),
    mode === 'microservices' ? undefined : askStatus<Ingest>('ingest', signal).catch((failure: ApiError) => failure),
    /^\s*incident-alerts\s/m.test(services) ? askStatus<AlertStatus>('alerts', signal) : undefined,
  ]);
  return { ...known, cluster, alerts, ingest };
}

function unlessForbidden(failure: unknown): undefined {
  if (failure instanceof ApiError && failure.status === 403) {
    return undefined;
  }
  throw failure;
}

async function askStatus<T>(page: string, signal: AbortSignal): Promise<T> {
  return (await ask(rootAddress(`status/${page}`), { headers: { Accept: 'application/json' }, signal })).json();
}

/** The server's health and configuration. */
export function Status() {
  const { value, failure, running, updatedAt } = useAnswer(report, [], { key: ['status'], every: () => AGAIN_MILLIS });
  // An earlier visit's verdict is not repeated.
  const isOutdated = useUnreachable() || failure !== undefined || running;
  useEffect(() => {
    document.title = 'Status – tempo';
  }, []);
  return (
    <>
      {failure !== undefined && <Problem failure={failure} />}
      {value && <Sections report={value} outdatedSince={isOutdated ? updatedAt : undefined} />}
    </>
  );
}

function Sections({ report, outdatedSince }: { report: Report; outdatedSince?: number }) {
  const { cluster, isAlone, alerts, stored, disks, ingest } = report;
  const isWide = cluster !== undefined && !isAlone;
  const facts = (
    <>
      {alerts && <Alerts alerts={alerts} />}
      {stored && <Stored stored={stored} retentionSeconds={cluster?.storage.retentionSeconds} />}
      {disks && <Disks disks={disks} />}
    </>
  );
  return (
    <>
      <section class={isWide ? 'state of-cluster' : 'state'}>
        {outdatedSince ? (
          <>
            <h1 class="is-unknown">Unknown</h1>
            <p>{`The figures are as of ${time(outdatedSince)}.`}</p>
          </>
        ) : (
          <Verdict {...report} />
        )}
        {!isWide && <p>{`Version ${report.version}`}</p>}
        {!isWide && facts}
        {!cluster && (
          <p>
            Problems, instances, counts of spans and the configuration are shown to tokens with the role{' '}
            <code>admin</code>. With multitenancy, such a token must be valid for all tenants: <code>--tenant '*'</code>
            .
          </p>
        )}
      </section>
      {isWide && (
        <>
          <Paths cluster={cluster} />
          <Instances instances={cluster.instances} />
          <Senders services={cluster.services} />
          <section class="storage-facts">{facts}</section>
        </>
      )}
      {ingest instanceof Error ? (
        <Problem failure={ingest} />
      ) : (
        ingest?.since && <Arrivals ingest={ingest} isAlone={isAlone} />
      )}
      {cluster && <Configuration />}
    </>
  );
}

function Configuration() {
  const chosen = useView().config;
  const mode = chosen ?? 'diff';
  const { value, failure } = useAnswer(
    (signal) => text(`status/config${mode === 'all' ? '' : `?mode=${mode}`}`, signal),
    [mode],
  );
  const config = value?.replace(/^GET .*\n---\n/, '').trim();
  return (
    <details class="config" open={chosen !== undefined || undefined}>
      <summary>Configuration</summary>
      <select
        aria-label="Which configuration"
        value={mode}
        onChange={(event) => change({ config: event.currentTarget.value })}
      >
        {Object.entries(MODES).map(([value, label]) => (
          <option value={value || 'all'}>{label}</option>
        ))}
      </select>
      {failure !== undefined && <Problem failure={failure} />}
      {config !== undefined && <pre>{config.replace(/^\{\}$/, '') || 'Nothing: all keys have their defaults.'}</pre>}
    </details>
  );
}
