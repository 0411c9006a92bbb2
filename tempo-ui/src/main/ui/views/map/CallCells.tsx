import { hasDurations, type Edge, type MapNode } from '../../api/map';
import { visible } from '../../api/values';
import { hue } from '../../parts/colour';
import { about, amount, failedText } from '../../parts/format';
import type { View } from '../../state/url';
import { nodeLink, slowestLink, tracesLink } from './links';

/** The table cell with one end of a call. */
export function Name({ node, edges, view }: { node: MapNode; edges: Edge[]; view: View }) {
  return (
    <td>
      <a
        class={node.kind === 'service' ? 'service' : ''}
        style={node.kind === 'service' ? hue(node.name) : undefined}
        href={nodeLink(node, edges, view)}
      >
        {visible(node.name) || 'unnamed'}
      </a>
    </td>
  );
}

/** The table cells with the number, failures and p95 of calls. */
export function Figures({ edge, view }: { edge: Edge; view: View }) {
  const { calls, failed, refused, lacksSuccesses, unanswered, stopped, p95Ms, linked, estimated, exactFailures } = edge;
  return (
    <>
      <td>
        {lacksSuccesses ? (
          <span class="hint" title="Successful calls of this kind count for the service that answers them, if any">
            not known
          </span>
        ) : (
          <a href={tracesLink(edge, view)} title="Show traces with these calls">
            {linked ? 'linked' : about(estimated, calls.toLocaleString('en'))}
          </a>
        )}
      </td>
      <td>
        {failed > 0 ? (
          <a class="wrongs" href={tracesLink(edge, view, 'failed')} title="Show traces with these failures">
            {about(
              estimated && !exactFailures,
              lacksSuccesses ? failed.toLocaleString('en') : failedText(failed, calls),
            )}
          </a>
        ) : (
          !linked && '0'
        )}
        {stopped && (
          <span
            class="wrongs"
            title="There have been no calls since the caller began to fail: it may be unable to connect"
          >
            {' · stopped'}
          </span>
        )}
        {unanswered > 0 && (
          <span
            class="hint"
            title="The service has no span for these calls: it may be down"
          >{` · ${unanswered.toLocaleString('en')} unanswered`}</span>
        )}
        {refused > 0 && (
          <a
            class="hint"
            href={tracesLink(edge, view, 'refused')}
            title="Responded with HTTP 4xx, or an equivalent gRPC code"
          >{` · ${refused.toLocaleString('en')} refused`}</a>
        )}
      </td>
      <td>
        {hasDurations(edge) && (
          <a href={slowestLink(edge, view)} title="Show those that took this long or longer">
            {amount(p95Ms / 1000, 'seconds')}
          </a>
        )}
      </td>
    </>
  );
}
