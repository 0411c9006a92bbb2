import type { ComponentChildren } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';

import type { Diagnosis } from '../../api/cause';
import { visible } from '../../api/values';
import { count, duration, shortened, signed, time } from '../../parts/format';
import { Operation, Problem, Service } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { change, linkTo, useView } from '../../state/url';
import { changeOf, type Change, type Comparison } from '../../trace/comparison';
import { frameworkSpansIn } from '../../trace/framework';
import { after, idOf, nameOf, placeOf, serviceOf, type Trace } from '../../trace/model';
import { OpenTrace } from '../../trace/openTrace';
import { foldingOf, foldingText, revealing, rowsOf, turned } from '../../trace/rows';
import { typicalFor, type Typical } from '../../trace/typical';
import { FrameworkSwitch } from '../trace/FrameworkSwitch';
import { ChangedFields, DetailsOfBoth, type Compared } from './ChangedFields';
import { ComparedSpans } from './ComparedSpans';

/** Two traces in one tree, each with its clocks aligned. If no first trace is given, a typical trace like the second is used. */
export function Compare() {
  const { a, b, typical } = useView();
  const { value: second, failure } = useAnswer(
    async (signal) => (b ? (await OpenTrace.read(b, signal)).refined(signal, true) : undefined),
    [b],
  );
  const wantsTypical = !a || typical !== undefined;
  const { value: partners, failure: noneTypical } = useAnswer(
    async (signal) => (second?.trace.count && wantsTypical ? typicalFor(second.id, second.trace, signal) : undefined),
    [second, wantsTypical],
  );
  useEffect(() => {
    if (partners && !a) {
      change({ a: partners.ids[0], typical: '1' }, true);
    }
  }, [partners]);
  const first = useAnswer(
    async (signal) => (a ? (await OpenTrace.read(a, signal)).refined(signal, true) : undefined),
    [a],
  );
  const both = useAnswer(
    async () => (first.value && second ? first.value.analyst.compared(second.trace) : undefined),
    [first.value, second],
  );
  useEffect(() => {
    document.title = 'Compare – tempo';
  }, []);
  const problem = failure ?? noneTypical ?? first.failure ?? both.failure;
  const missing = [first.value, second].find((one) => one?.trace.count === 0);
  return (
    <>
      <section class="heading compare">
        <h1>Compare</h1>
        <Side name="a" open={first.value}>
          {typical && partners && a && <Partners partners={partners} shown={a} />}
        </Side>
        <button
          type="button"
          class="quiet icon"
          title="Swap"
          aria-label="Swap the traces"
          onClick={() => change({ a: b, b: a, typical: undefined })}
        >
          ⇄
        </button>
        <Side name="b" open={second} />
      </section>
      {problem !== undefined && <Problem failure={problem} />}
      {missing && <Problem failure={`There is no trace ${missing.id}.`} />}
      {!missing && problem === undefined && a && b && (
        <>
          {both.value && first.value && second ? (
            <Differences first={first.value} second={second} both={both.value} />
          ) : (
            <p class="loading" role="status">
              Reading both traces …
            </p>
          )}
        </>
      )}
    </>
  );
}

/** Says how the first trace was chosen, and offers the next one. */
function Partners({ partners: { ids, among }, shown }: { partners: Typical; shown: string }) {
  const next = ids[(ids.indexOf(shown) + 1) % ids.length];
  return (
    <>
      <span class="hint" title="Takes the median time of the requests of this kind that succeeded before the second">
        {`typical of ${among.toLocaleString('en')}`}
      </span>
      {next !== shown && (
        <button type="button" class="quiet" onClick={() => change({ a: next, span: undefined, fold: undefined })}>
          Another
        </button>
      )}
    </>
  );
}

/** One of the traces, and the field to choose another. */
function Side({
  name,
  open,
  children,
}: {
  name: 'a' | 'b';
  open: OpenTrace | undefined;
  children?: ComponentChildren;
}) {
  const trace = open?.trace.count ? open.trace : undefined;
  return (
    <div class={`side ${name}`}>
      <i aria-hidden="true" />
      <form
        onSubmit={(event) => {
          event.preventDefault();
          change({
            [name]: new FormData(event.currentTarget).get('id')?.toString().trim(),
            typical: undefined,
            span: undefined,
            fold: undefined,
          });
        }}
      >
        <input
          key={open?.id}
          name="id"
          aria-label={name === 'a' ? 'Id of the first trace' : 'Id of the second trace'}
          placeholder="Trace id"
          pattern="\s*[0-9a-fA-F]{1,32}\s*"
          title="up to 32 digits from 0 to 9 and a to f"
          required
          spellcheck={false}
          autocomplete="off"
          defaultValue={open?.id}
        />
      </form>
      {trace && (
        <a href={linkTo({ p: 'trace', id: open?.id })}>
          <Service name={serviceOf(trace, 0)} /> <b>{visible(nameOf(trace, 0))}</b>
        </a>
      )}
      {trace && (
        <span class="hint">{`${duration(requestTime(trace))} · ${time(Number(trace.start / 1_000_000n), true)} · ${count(trace.count, 'span')}`}</span>
      )}
      {children}
    </div>
  );
}

const WORDS: Record<Exclude<Change, ''>, string> = {
  added: 'added',
  removed: 'removed',
  slower: 'slower',
  faster: 'faster',
  failed: '✕ fail now',
  recovered: '✓ no longer fail',
};

function Differences({ first, second, both }: Compared) {
  const view = useView();
  const { trace } = both;
  const changes = useMemo(
    () => Array.from({ length: trace.count }, (_, place) => changeOf(both, first.trace, second.trace, place)),
    [both],
  );
  // A layer has a row if the waterfall of either trace gives it one.
  const framework = useMemo(() => {
    const [inA, inB] = [frameworkSpansIn(first.trace), frameworkSpansIn(second.trace)];
    return Uint8Array.from(both.a, (a, place) => (inA[a] ?? 1) & (inB[both.b[place]!] ?? 1));
  }, [both]);
  const skipped = view.framework ? undefined : framework;
  const changed = useMemo(
    () => changes.flatMap((one, place) => (one && !skipped?.[place] ? [place] : [])),
    [changes, skipped],
  );
  const { value: annotations } = useAnswer(() => Promise.all([first.annotations(), second.annotations()]), [both]);
  const selected = useMemo(() => placeOf(trace, view.span), [trace, view.span]);
  const folding = useMemo(() => revealing(trace, foldingOf(trace, view.fold), selected), [trace, view.fold, selected]);
  const only = view.only === '1';
  const rows = useMemo(
    () => rowsOf(trace, folding, only ? changed : undefined, selected, skipped),
    [trace, folding, only, changed, selected, skipped],
  );
  const select = (place: number) => change({ span: place < 0 ? undefined : idOf(trace, place) }, true);
  const { value: outcome, failure } = useAnswer(
    async (signal) => outcomeOf(...(await Promise.all([first.diagnosis(signal), second.diagnosis(signal)]))),
    [both],
  );
  const [before, after] = [requestTime(first.trace), requestTime(second.trace)];
  const by = after - before;
  const isAlike = Math.abs(by) < 0.02 * Math.max(before, after);
  const fields = view.tab === 'fields';
  return (
    <>
      {failure !== undefined && <Problem failure={failure} />}
      <p class="verdict">
        <b>{outcome}</b>
        {isAlike
          ? 'Both took about as long.'
          : `The second took ${duration(Math.abs(by))} ${by > 0 ? 'longer' : 'less'}.`}
      </p>
      {!isAlike && <Causes both={both} by={by} />}
      <div class="tools">
        <div class="tabs" role="tablist">
          <button type="button" role="tab" aria-selected={!fields} onClick={() => change({ tab: undefined })}>
            Spans
          </button>
          <button type="button" role="tab" aria-selected={fields} onClick={() => change({ tab: 'fields' })}>
            Changed fields
          </button>
        </div>
        {!fields && (
          <div class="find">
            {(Object.keys(WORDS) as (keyof typeof WORDS)[]).map((kind) => {
              const spans = changed.filter((place) => changes[place] === kind).length;
              return (
                spans > 0 && <span class={`change ${kind}`}>{`${spans.toLocaleString('en')} ${WORDS[kind]}`}</span>
              );
            })}
            <FrameworkSwitch spans={framework.reduce((sum, marked) => sum + marked, 0)} />
            <label class="check">
              <input
                type="checkbox"
                checked={only}
                onChange={(event) => change({ only: event.currentTarget.checked ? '1' : undefined }, true)}
              />{' '}
              differences only
            </label>
          </div>
        )}
      </div>
      {fields ? (
        <ChangedFields first={first} second={second} both={both} />
      ) : (
        <div class="trace">
          <div class="spans">
            <ComparedSpans
              first={first.trace}
              second={second.trace}
              both={both}
              changes={changes}
              annotations={annotations}
              rows={rows}
              folding={folding}
              selected={selected}
              onSelect={select}
              onTurn={(row) => change({ fold: foldingText(trace, turned(folding, row)) }, true)}
            />
          </div>
          {selected >= 0 && (
            <DetailsOfBoth
              key={selected}
              first={first}
              second={second}
              both={both}
              place={selected}
              onClose={() => select(-1)}
            />
          )}
        </div>
      )}
    </>
  );
}

/** Nanoseconds that the caller waited: the time of the root, without work that outlasts it. */
function requestTime(trace: Trace): number {
  return after(trace, 0) === trace.count ? trace.length[0]! : trace.duration;
}

/** Says which of the requests failed, and why; empty if neither did. Handled errors are no failures. */
function outcomeOf({ cause: before }: Diagnosis, { cause: after }: Diagnosis): string {
  const [first, second] = [before, after].map(
    (cause) =>
      cause &&
      visible(
        `${cause.serviceName ?? 'unnamed'} ${cause.name ?? ''} (${shortened(cause.message ?? cause.exceptionType ?? 'no message', 120)})`,
      ),
  );
  if (first && second) {
    return first === second ? `Both failed in ${first}. ` : `The first failed in ${first}, the second in ${second}. `;
  }
  return second
    ? `The second failed in ${second}; the first did not. `
    : first
      ? `The first failed in ${first}; the second did not. `
      : '';
}

/** The operations that contribute most to a change of the duration, then those that changed in the opposite direction. */
function Causes({ both: { trace, causes }, by }: { both: Comparison; by: number }) {
  const largest = (longer: boolean) =>
    causes.filter((cause) => cause.by > 0 === longer && Math.abs(cause.by) > 0.1 * Math.abs(by)).slice(0, 3);
  return (
    <ul class="causes">
      {[...largest(by > 0), ...largest(by < 0)].map((cause) => (
        <li>
          <b class={cause.by > 0 ? 'longer' : 'shorter'}>{signed(cause.by)}</b>
          <span>
            <Service name={trace.texts[cause.service] || 'unnamed'} />{' '}
            <Operation name={shortened(trace.texts[cause.name] ?? '', 160)} peer={shortened(cause.peer, 160)} />
          </span>
        </li>
      ))}
    </ul>
  );
}
