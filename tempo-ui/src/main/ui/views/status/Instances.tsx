import { useState } from 'preact/hooks';

import { visible } from '../../api/values';
import { count } from '../../parts/format';
import { figure, lag, throughput, toneOf, type Instance } from './cluster';
import { period, size } from './Stored';

const share = (used = 0, limit = 1) => used / limit;

/** The columns that can order the table, by a value whose greatest comes first. */
const ORDERS: Record<string, (one: Instance) => number> = {
  State: (one) => (one.state === 'stopped' ? -1 : { wrong: 2, neutral: 1, fine: 0 }[toneOf(one)]),
  Uptime: (one) => one.uptimeSeconds ?? -1,
  Cores: (one) => share(one.cpuCores, one.cpuLimitCores),
  Heap: (one) => share(one.heapBytes, one.heapLimitBytes),
  Throughput: (one) => one.perSecond ?? -1,
  Lag: (one) => one.lagSeconds ?? -1,
};

/** All instances, those in trouble first. */
export function Instances({ instances }: { instances: Instance[] }) {
  const [filter, setFilter] = useState('');
  const [order, setOrder] = useState('State');
  const words = filter.toLowerCase().split(/\s+/);
  const matches = ({ target, instance, zone, version, state }: Instance) =>
    words.every((word) => `${target} ${instance} ${zone} ${version} ${state}`.toLowerCase().includes(word));
  const rank = ORDERS[order]!;
  const shown = instances.filter(matches).sort((a, b) => rank(b) - rank(a));
  return (
    <section class="instances">
      <header>
        <h2>{`${filter && `${shown.length} of `}${count(instances.length, 'instance')}`}</h2>
        <input
          type="search"
          aria-label="Filter the instances"
          placeholder="Filter"
          value={filter}
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
      </header>
      <div class="status-table" role="region" aria-label="Instances" tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th scope="col">Instance</th>
              {Object.keys(ORDERS).map((name) => (
                <th scope="col" aria-sort={name === order ? 'descending' : undefined}>
                  <button type="button" class="quiet" onClick={() => setOrder(name)}>
                    {name}
                  </button>
                </th>
              ))}
              <th scope="col">Version</th>
            </tr>
          </thead>
          <tbody>
            {shown.map((one) => (
              <Row one={one} />
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

function Row({ one }: { one: Instance }) {
  const { target, instance, zone, uptimeSeconds, cpuCores, heapBytes, heapLimitBytes = 0 } = one;
  return (
    <tr>
      <th scope="row">
        {visible(target === 'all' || instance.includes(target) ? instance : `${target} ${instance}`)}
        {zone && <small>{visible(zone)}</small>}
      </th>
      <td class={toneOf(one)}>
        {one.state}
        {one.reason && <small>{visible(one.reason)}</small>}
      </td>
      <td>{uptimeSeconds !== undefined && period(uptimeSeconds)}</td>
      <td>{cpuCores !== undefined && `${figure(cpuCores)} of ${one.cpuLimitCores}`}</td>
      <td>{heapBytes !== undefined && `${size(heapBytes)} of ${size(heapLimitBytes)}`}</td>
      <td>{throughput(one)}</td>
      <td>{lag(one)}</td>
      <td>{visible(one.version)}</td>
    </tr>
  );
}
