import { useState } from 'preact/hooks';

import type { Changes, Finding, Side } from '../../api/changes';
import { visible } from '../../api/values';
import { amount, count, shortened } from '../../parts/format';
import { linkTo } from '../../state/url';
import { folded } from './consequences';

const AT_FIRST = 5;
const KINDS: Record<Finding['kind'], string> = {
  errors: 'More errors',
  slower: 'Slower',
  more_calls: 'More calls',
  fewer_calls: 'Fewer calls',
  faster: 'Faster',
  fewer_errors: 'Fewer errors',
};

export function isWorse({ kind, usual }: Finding): boolean {
  return !usual && (kind === 'errors' || kind === 'slower' || kind === 'more_calls');
}

/** The differences in words, each with the way to its traces. */
export function Findings({
  changes: { findings: all, omittedFindings, tree },
  current: { range },
}: {
  changes: Changes;
  current: Side;
}) {
  const [isWhole, setWhole] = useState(false);
  const findings = folded(all, tree);
  // Improvements must not look like the news while something is worse.
  const isFolded = ({ kind }: Finding) => kind === 'faster' && all.some(isWorse);
  const shown = isWhole ? findings : findings.filter(({ finding }) => !isFolded(finding)).slice(0, AT_FIRST);
  const times = { start: String(range.start), end: String(range.end) };
  if (findings.length === 0) {
    return (
      <p class="unchanged">
        No operation got clearly slower, fails more or is called more or less often.{' '}
        <span class="hint">Differences that are small or may be chance are under Calls.</span>
      </p>
    );
  }
  return (
    <>
      <ol class="findings">
        {shown.map(({ finding, consequences }) => {
          const { kind, text, message, query, example, baselineExample, shared, usual } = finding;
          return (
            <li class={isWorse(finding) ? 'worse' : 'better'}>
              <span class="kind" title={usual ? 'It was the same before the selected time' : undefined}>
                {usual ? 'Always so' : KINDS[kind]}
              </span>
              <b>{visible(text)}</b>
              <span class="links">
                {example && (
                  <a href={linkTo({ ...times, q: query, p: 'trace', id: example.traceID, span: example.spanID })}>
                    Example
                  </a>
                )}
                {example && baselineExample && (
                  <a
                    href={linkTo({ p: 'compare', a: baselineExample.traceID, b: example.traceID })}
                    title="A typical trace of each side"
                  >
                    Compare
                  </a>
                )}
                <a href={linkTo({ ...times, q: query })}>Traces</a>
              </span>
              {message && (
                <p class="shared">
                  <q>{visible(shortened(message, 240))}</q>
                </p>
              )}
              {shared.length > 0 && (
                <p class="shared">
                  {shared.map(
                    ({ key, values: [first] }) =>
                      first && (
                        <span>
                          <code>{visible(`${key} = ${shortened(first.value, 80)}`)}</code>
                          {` in ${amount(first.share, 'share')} of the ${kind === 'errors' ? 'failed' : 'slow'} calls, ${amount(first.othersShare ?? 0, 'share')} of the others`}
                        </span>
                      ),
                  )}
                </p>
              )}
              {consequences.length > 0 && (
                <details class="shared">
                  <summary>{count(consequences.length, 'consequence')}</summary>
                  {consequences.map((one) => (
                    <p>{visible(one.text)}</p>
                  ))}
                </details>
              )}
            </li>
          );
        })}
      </ol>
      {isWhole && omittedFindings > 0 && (
        <p class="hint">{`and ${omittedFindings.toLocaleString('en')} less important ones`}</p>
      )}
      {findings.length > shown.length && (
        <button type="button" onClick={() => setWhole(true)}>{`Show ${findings.length - shown.length} more`}</button>
      )}
    </>
  );
}
