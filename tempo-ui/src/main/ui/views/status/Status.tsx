import { useEffect, useState } from 'preact/hooks';

import { ApiError, ask, askJson, rootAddress } from '../../api/client';
import type { ServerSettings } from '../../api/server';
import { count } from '../../parts/format';
import { Problem } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { change, useView } from '../../state/url';
import { pause } from '../../state/clock';
import { Alerts, type AlertStatus } from './Alerts';
import { Arrivals, Disks, type Ingest } from './Arrivals';
import { Stored, type StoredBlocks } from './Stored';

type Part = [name: string, state: string, reason: string];

interface Report {
  version: string;
  /** The reason if the process is not ready. */
  unready: string;
  /** Absent if the token lacks the role for the status pages. */
  parts?: Part[];
  /** Absent without `peers.enabled`. */
  peers?: Peers;
  /** Absent without `alertmanager.url`. */
  alerts?: AlertStatus;
  /** Absent in a process without a distributor; an error if it cannot be read. */
  ingest?: Ingest | Error;
  disks: ServerSettings['disks'];
  stored?: StoredBlocks;
}

/** As returned by `/status/peers`. */
interface Peers {
  problem?: string;
  instances: { name: string; address: string; state: string; log: string; version: string; problem: string }[];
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
  const known = { version: build.buildVersion ?? '', unready, disks: settings.disks, stored: settings.stored };
  if (services === undefined) {
    return known;
  }
  // A heading, the column names, then a row for each part; columns are separated by two or more spaces.
  const rows = services.trim().split('\n').slice(2);
  const parts = rows
    .map((row) => row.trim().split(/\s{2,}/))
    .map(([name = '', state = '', reason = '']): Part => [name, state, reason]);
  const peers = parts.some(([name]) => name === 'peers') ? await askStatus<Peers>('peers') : undefined;
  const ingest = await askStatus<Ingest>('ingest').catch((failure: ApiError) =>
    failure.status === 404 ? undefined : failure,
  );
  const alerts = parts.some(([name]) => name === 'incident-alerts')
    ? await askStatus<AlertStatus>('alerts')
    : undefined;
  return { ...known, parts, peers, alerts, ingest };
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

function Instances({ peers }: { peers: Peers }) {
  return (
    <>
      <h2>Instances</h2>
      {peers.problem && <p>{`Results are partial: ${peers.problem}`}</p>}
      <table class="instances">
        <tbody>
          {peers.instances.map(({ name, state, address, log, version, problem }) => (
            <tr>
              <th scope="row">
                {name}
                <small>{`${address}, version ${version}, log: ${log}`}</small>
              </th>
              <td class={state === 'missing' || problem ? 'wrong' : 'fine'}>
                {state === 'self' ? 'this instance' : state}
                {problem && `, unreachable: ${problem}`}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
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
      {state && (
        <section class="state">
          <Health report={state} />
          <p>{`Version ${state.version}`}</p>
          {state.peers && <Instances peers={state.peers} />}
          {state.alerts && <Alerts alerts={state.alerts} />}
          {state.stored && <Stored stored={state.stored} />}
          {state.disks && <Disks disks={state.disks} />}
          {state.parts ? (
            <Components parts={state.parts} />
          ) : (
            <p>
              Components, counts of spans and the configuration are shown to tokens with the role <code>admin</code>.
              With multitenancy, such a token must be valid for all tenants: <code>--tenant '*'</code>.
            </p>
          )}
        </section>
      )}
      {state?.ingest instanceof Error ? (
        <Problem failure={state.ingest} />
      ) : (
        state?.ingest?.since && <Arrivals ingest={state.ingest} />
      )}
      {state?.parts && <Configuration />}
    </>
  );
}

function Health({ report: { unready, parts = [] } }: { report: Report }) {
  const failing = parts.filter(([, , reason]) => reason);
  const ready = failing.length > 0 ? 'Ready, with problems' : 'Ready';
  return (
    <>
      <h1 class={unready || failing.length > 0 ? 'unready' : 'ready'}>{unready ? 'Not ready' : ready}</h1>
      {unready && <pre>{unready}</pre>}
      {failing.map(([name, , reason]) => (
        <p>
          <strong class="wrongs">{name}</strong>
          {`: ${reason}`}
        </p>
      ))}
    </>
  );
}

function Components({ parts }: { parts: Part[] }) {
  const running = parts.filter(([, status]) => status === 'Running').length;
  return (
    <details open={running < parts.length}>
      <summary>{`${running} of ${count(parts.length, 'component')} running`}</summary>
      <table>
        <tbody>
          {parts.map(([name, status]) => (
            <tr>
              <th scope="row">{name}</th>
              <td class={status === 'Running' ? 'fine' : 'wrong'}>{status}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </details>
  );
}

function Configuration() {
  const mode = useView().config ?? 'diff';
  const { value, failure } = useAnswer(() => text(`status/config${mode === 'all' ? '' : `?mode=${mode}`}`), [mode]);
  const config = value?.replace(/^GET .*\n---\n/, '').trim();
  return (
    <section class="config">
      <h2>Configuration</h2>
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
    </section>
  );
}
