import { useEffect, useState } from 'preact/hooks';

import { ApiError, ask, askJson, rootAddress } from '../../api/client';
import type { ServerSettings } from '../../api/server';
import { Problem } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { change, useView } from '../../state/url';
import { pause } from '../../state/clock';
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

async function text(path: string): Promise<string> {
  return (await ask(rootAddress(path))).text();
}

async function report(): Promise<Report> {
  const [build, unready, services, settings] = await Promise.all([
    askJson<{ buildVersion?: string }>('api/status/buildinfo'),
    text('ready').then(
      () => '',
      (failure: ApiError) => failure.message,
    ),
    text('status/services').catch(unlessForbidden),
    ask('settings?stored').then((response) => response.json() as Promise<ServerSettings & Pick<Report, 'stored'>>),
  ]);
  const { disks, stored, mode } = settings;
  const known = { version: build.buildVersion ?? '', unready, disks, stored, isAlone: mode === undefined };
  if (services === undefined) {
    return known;
  }
  const [cluster, ingest, alerts] = await Promise.all([
    askStatus<Cluster>('cluster'),
    mode === 'microservices' ? undefined : askStatus<Ingest>('ingest').catch((failure: ApiError) => failure),
    /^\s*incident-alerts\s/m.test(services) ? askStatus<AlertStatus>('alerts') : undefined,
  ]);
  return { ...known, cluster, alerts, ingest };
}

function unlessForbidden(failure: unknown): undefined {
  if (failure instanceof ApiError && failure.status === 403) {
    return undefined;
  }
  throw failure;
}

async function askStatus<T>(page: string): Promise<T> {
  return (await ask(rootAddress(`status/${page}`), { headers: { Accept: 'application/json' } })).json();
}

/** The server's health and configuration. */
export function Status() {
  const [state, setState] = useState<Report>();

  const [failure, setFailure] = useState<unknown>();
  useEffect(() => {
    document.title = 'Status – tempo';
    let ended = false;

    const look = (): Promise<unknown> =>
      report()
        .then((found) => !ended && (setState(found), setFailure(undefined)))
        .catch((reason: unknown) => !ended && setFailure(reason))
        .finally(() => void pause(AGAIN_MILLIS).then(() => ended || void look()));
    void look();
    return () => {
      ended = true;
    };
  }, []);

  return (
    <>
      {failure !== undefined && <Problem failure={failure} />}
      {state && <Sections report={state} isOutdated={failure !== undefined} />}
    </>
  );
}

function Sections({ report, isOutdated }: { report: Report; isOutdated: boolean }) {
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
        {isOutdated ? <h1 class="is-unknown">Unknown</h1> : <Verdict {...report} />}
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
  const { value, failure } = useAnswer(() => text(`status/config${mode === 'all' ? '' : `?mode=${mode}`}`), [mode]);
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
