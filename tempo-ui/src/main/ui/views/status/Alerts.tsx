import { count, duration, time } from '../../parts/format';

/** The response of `/status/alerts`. Times are in RFC 3339, and empty for never. */
export interface AlertStatus {
  minSeverity: string;
  firing: number;
  lastSearch: string;
  searchMs: number;
  alertmanagers: { url: string; lastDelivery: string; problem: string }[];
}

/** Whether this process delivers incidents to its Alertmanagers. */
export function Alerts({ alerts }: { alerts: AlertStatus }) {
  const { minSeverity, firing, lastSearch, searchMs, alertmanagers } = alerts;
  return (
    <>
      <h2>Alerts</h2>
      <p>
        {lastSearch
          ? `${count(firing, 'alert')} firing, of severity ${minSeverity} or higher. The search at ${time(Date.parse(lastSearch))} took ${duration(searchMs * 1e6)}.`
          : 'The first search for incidents runs a minute after the start.'}
      </p>
      <table class="alertmanagers">
        <tbody>
          {alertmanagers.map(({ url, lastDelivery, problem }) => (
            <tr>
              <th scope="row" style={{ overflowWrap: 'anywhere' }}>
                {url.replace(/\/api\/v2\/alerts$/, '')}
              </th>
              <td class={problem ? 'wrong' : lastDelivery ? 'fine' : ''}>
                {problem
                  ? 'not delivered'
                  : lastDelivery
                    ? `delivered at ${time(Date.parse(lastDelivery))}`
                    : 'waiting'}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}
