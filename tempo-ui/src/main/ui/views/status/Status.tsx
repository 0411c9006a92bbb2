import { useEffect, useState } from 'preact/hooks';

import { ApiError, ask, askJson, rootAddress } from '../../api/client';
import type { ServerSettings } from '../../api/server';
import { count } from '../../parts/format';
import { Problem } from '../../parts/Parts';
import { change, useView } from '../../state/url';
import { Arrivals, Disks, type Ingest } from './Arrivals';

interface Report {
  version: string;
  /** The reason if the process is not ready. */
  unready: string;
  parts: [name: string, state: string, reason: string][];
  /** Absent without `peers.enabled`. */
  peers?: Peers;
  /** Absent in a process without a distributor; an error if it cannot be read. */
  ingest?: Ingest | Error;
  disks: ServerSettings['disks'];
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
    text('status/services'),
    ask('settings').then((response) => response.json() as Promise<ServerSettings>),
  ]);
  // A heading, the column names, then a row for each part; columns are separated by two or more spaces.
  const rows = services.trim().split('\n').slice(2);
  const parts = rows
    .map((row) => row.trim().split(/\s{2,}/))
    .map(([name = '', state = '', reason = '']): Report['parts'][0] => [name, state, reason]);
  const peers = parts.some(([name]) => name === 'peers') ? await askStatus<Peers>('peers') : undefined;
  const ingest = await askStatus<Ingest>('ingest').catch((failure: ApiError) =>
    failure.status === 404 ? undefined : failure,
  );
  return { version: build.buildVersion ?? '', unready, parts, peers, ingest, disks: settings.disks };
}

async function askStatus<T>(page: string): Promise<T> {
  return (await ask(rootAddress(`status/${page}`), { headers: { Accept: 'application/json' } })).json();
}

function Instances({ peers }: { peers: Peers }) {
  return (
    <>
      <h2>Instances</h2>
      {peers.problem && <p>{`Answers are partial: ${peers.problem}`}</p>}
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
  const view = useView();
  const mode = view.config ?? 'diff';
  const [state, setState] = useState<Report>();
  const [config, setConfig] = useState('');
  const [failure, setFailure] = useState<unknown>();
  useEffect(() => {
    document.title = 'Status – tempo';
    let ended = false;
    let timer: number | undefined;
    const look = () =>
      report()
        .then((found) => !ended && (setState(found), setFailure(undefined)))
        .catch((reason: unknown) => !ended && setFailure(reason))
        .finally(() => !ended && (timer = setTimeout(() => void look(), AGAIN_MILLIS)));
    void look();
    return () => {
      ended = true;
      clearTimeout(timer);
    };
  }, []);
  useEffect(() => {
    const path = `status/config${mode === 'all' ? '' : `?mode=${mode}`}`;
    text(path)
      .then((page) => setConfig(page.replace(/^GET .*\n---\n/, '')))
      .catch((reason: Error) => setConfig(reason.message));
  }, [mode]);
  return (
    <>
      {failure !== undefined && <Problem failure={failure} />}
      {state && (
        <section class="state">
          <h1 class={state.unready ? 'unready' : 'ready'}>{state.unready ? 'Not ready' : 'Ready'}</h1>
          {state.unready && <pre>{state.unready}</pre>}
          <p>{`Version ${state.version}`}</p>
          {state.peers && <Instances peers={state.peers} />}
          {state.disks && <Disks disks={state.disks} />}
          <details open={state.parts.some(([, status]) => status !== 'Running')}>
            <summary>{`${state.parts.filter(([, status]) => status === 'Running').length} of ${count(state.parts.length, 'component')} running`}</summary>
            <table>
              <tbody>
                {state.parts.map(([name, status, reason]) => (
                  <tr>
                    <th scope="row">{name}</th>
                    <td class={status === 'Running' ? 'fine' : 'wrong'}>{status}</td>
                    <td>{reason}</td>
                  </tr>
                ))}
              </tbody>
            </table>
          </details>
        </section>
      )}
      {state?.ingest instanceof Error ? (
        <Problem failure={state.ingest} />
      ) : (
        state?.ingest?.since && <Arrivals ingest={state.ingest} />
      )}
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
        <pre>{config.trim().replace(/^\{\}$/, '') || 'Nothing: all keys have their defaults.'}</pre>
      </section>
    </>
  );
}
