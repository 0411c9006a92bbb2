import { visible } from '../../api/values';
import { Service } from '../../parts/Parts';
import { figure, type Cluster } from './cluster';
import { size } from './Stored';

/** The services that send the most bytes, summed over the distributors. */
export function Senders({ services }: Pick<Cluster, 'services'>) {
  return (
    <section class="senders">
      <h2>Top services in the last minute</h2>
      {services.length === 0 ? (
        <p class="hint">No spans were reported.</p>
      ) : (
        <div class="status-table" role="region" aria-label="Top services" tabIndex={0}>
          <table>
            <thead>
              <tr>
                {['Service', 'Spans/s', 'Bytes/s', 'Refused/s'].map((name) => (
                  <th scope="col">{name}</th>
                ))}
              </tr>
            </thead>
            <tbody>
              {services.map(({ tenant, service, spansPerSecond, bytesPerSecond, refusedPerSecond }) => (
                <tr>
                  <th scope="row">
                    <Service name={service || 'unnamed'} />
                    {tenant !== 'single-tenant' && <small>{visible(tenant)}</small>}
                  </th>
                  <td>{figure(spansPerSecond)}</td>
                  <td>{size(bytesPerSecond)}</td>
                  <td class={refusedPerSecond > 0 ? 'wrong' : ''}>{figure(refusedPerSecond)}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  );
}
