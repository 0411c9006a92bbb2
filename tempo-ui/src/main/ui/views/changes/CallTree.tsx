import { useState } from 'preact/hooks';

import type { CallFigures, CallNode, Changes } from '../../api/changes';
import { visible } from '../../api/values';
import { amount, count, duration, signed } from '../../parts/format';
import { Operation, Service } from '../../parts/Parts';
import { isWorse } from './Findings';

const DEEPEST = 12;
/** A smaller change of the self time, as a share of the largest, gets no figure. */
const NOTABLE = 0.02;

/** The calls of both sides in one tree. Requests with findings come first, and the first of them is unfolded. */
export function CallTree({ changes: { tree, findings, omittedNodes } }: { changes: Changes }) {
  const [turned, setTurned] = useState<number[]>([]);
  const requests: CallNode[][] = [];
  tree.forEach((node) => (node.depth === 0 ? requests.push([node]) : requests.at(-1)?.push(node)));
  const rank = (nodes: CallNode[]) => {
    const index = findings.findIndex((finding) => nodes.some(({ id }) => finding.nodes.includes(id)));
    return index < 0 ? findings.length : index;
  };
  requests.sort((a, b) => rank(a) - rank(b));
  const largest = Math.max(1e-9, ...tree.map(({ deltaMs }) => Math.abs(deltaMs)));
  const look = (id: number) => {
    const finding = findings.find(({ nodes }) => nodes.includes(id));
    return !finding ? '' : isWorse(finding) ? 'worse' : 'better';
  };
  return (
    <section class="call-tree">
      <h2>
        Calls <small class="hint">means per request, baseline → current</small>
      </h2>
      <table>
        <thead>
          <tr>
            <th scope="col">Operation</th>
            <th scope="col">Calls</th>
            <th scope="col">Self time</th>
            <th scope="col">Failed or refused</th>
            <th scope="col" class="delta">
              Change of self time
            </th>
          </tr>
        </thead>
        {requests.map((nodes, i) => {
          const root = nodes[0]!.id;
          const isOpen = (i === 0) !== turned.includes(root);
          const turn = () => setTurned(turned.includes(root) ? turned.filter((id) => id !== root) : [...turned, root]);
          return (
            <tbody key={root}>
              {nodes.slice(0, isOpen ? undefined : 1).map((node) => (
                <tr class={look(node.id)}>
                  <th scope="row" style={{ '--depth': String(Math.min(DEEPEST, node.depth)) }}>
                    {node.depth === 0 && nodes.length > 1 && (
                      <button
                        type="button"
                        class="fold"
                        aria-expanded={isOpen}
                        aria-label={`Calls of ${visible(node.operation)}`}
                        onClick={turn}
                      >
                        {isOpen ? '▾' : '▸'}
                      </button>
                    )}
                    <Service name={node.service || 'unnamed'} /> <Operation name={node.operation} peer={node.peer} />
                    {node.depth === 0 && (
                      <span class="hint">{` ${node.baseline?.requests ?? 0} → ${count(node.current?.requests ?? 0, 'request')} in the sample`}</span>
                    )}
                  </th>
                  <Both node={node} text={({ calls }) => String(Number(calls.toPrecision(calls < 10 ? 2 : 3)))} />
                  <Both node={node} text={({ selfMs }) => duration(1e6 * selfMs)} />
                  <Both node={node} text={({ errorShare }) => amount(errorShare, 'share')} />
                  <td class="delta">
                    {(node.baseline && node.current) || node.depth > 0
                      ? Math.abs(node.deltaMs) > NOTABLE * largest && (
                          <>
                            <i style={{ width: `${(60 * Math.abs(node.deltaMs)) / largest}%` }} />
                            {signed(1e6 * node.deltaMs)}
                          </>
                        )
                      : null}
                  </td>
                </tr>
              ))}
            </tbody>
          );
        })}
      </table>
      {omittedNodes > 0 && <p class="hint">{`${count(omittedNodes, 'more call')} not shown`}</p>}
    </section>
  );
}

/** A figure of both sides; once if it is the same. */
function Both({ node, text }: { node: CallNode; text(figures: CallFigures): string }) {
  const [before, now] = [node.baseline, node.current].map((figures) => (figures ? text(figures) : '–'));
  return (
    <td>
      {before !== now && <span class="before">{`${before} → `}</span>}
      <span>{now}</span>
    </td>
  );
}
