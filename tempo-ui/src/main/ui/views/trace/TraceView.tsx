import { useEffect, useMemo, useRef } from 'preact/hooks';

import { errorCountOf } from '../../api/cause';
import { ApiError } from '../../api/client';
import { visible } from '../../api/values';
import { count, duration, signed } from '../../parts/format';
import { Problem } from '../../parts/Parts';
import { spansWith } from '../../query/words';
import { useAnswer } from '../../state/answer';
import { useBannerForMessage } from '../../state/missing';
import { currentSettings } from '../../state/settings';
import { change, currentView, linkTo, useView } from '../../state/url';
import { receivedIn, useCompleted } from '../../trace/completing';
import { openedFile } from '../../trace/file';
import { frameworkSpansIn } from '../../trace/framework';
import { ABSENT, errorsIn, firstReceived, idOf, nameOf, placeOf, serviceOf, type Trace } from '../../trace/model';
import { OpenTrace } from '../../trace/openTrace';
import { foldingOf, foldingText, revealing, rowsOf, turned, type Folding } from '../../trace/rows';
import { windowOfWhole, type Window } from '../../trace/timeAxis';
import { CauseBanner } from './CauseBanner';
import { DetailsOfSpan } from './Details';
import { Events } from './Events';
import { FindInTrace, useFound } from './FindInTrace';
import { FlameGraph } from './FlameGraph';
import { FrameworkSwitch } from './FrameworkSwitch';
import { FailedConsumers } from './LinkedTraces';
import { Minimap } from './Minimap';
import { Repeats } from './Repeats';
import { Statistics } from './Statistics';
import { TraceHeading } from './TraceHeading';
import { Waterfall } from './Waterfall';

export function TraceView() {
  const { id, file, clocks } = useView();
  const opened = file === undefined ? undefined : openedFile(file);
  const { value: first, failure } = useAnswer(
    async (signal) => {
      if (file === undefined) {
        return OpenTrace.read(id ?? '', signal);
      }
      if (!opened) {
        throw new ApiError(
          0,
          `${file} is no longer open: files are not stored, and are forgotten with the page. Drop it here again.`,
        );
      }
      return OpenTrace.ofFile(opened, id, signal);
    },
    [id, opened],
  );
  const sent = useCompleted(first);
  // The rows do not wait for the outcomes and statements.
  const { value: marked, running } = useAnswer(
    async (signal) => ({ sent, open: await sent?.refined(signal, clocks === 'aligned') }),
    [sent, clocks],
  );
  const open = marked && marked.sent === sent ? marked.open : sent;
  if (failure !== undefined) {
    return <Problem failure={failure} />;
  }
  if (!open) {
    return (
      <p class="loading" role="status">
        Reading the trace …
      </p>
    );
  }
  return open.trace.count === 0 ? (
    <div class="nothing">
      <h1>There is no such trace</h1>
      <p>
        No span with the trace id <code>{visible(id ?? '')}</code> has arrived, or its data is no longer kept. If it
        arrives in the next two minutes, it appears here.
      </p>
      <a class="button" href={linkTo({})}>
        Show the newest traces
      </a>{' '}
      <a class="button" href={linkTo({ q: spansWith(id ?? '') })}>
        Search all fields for it
      </a>
    </div>
  ) : (
    <Loaded
      open={open}
      isRefined={open !== sent || !running}
      added={first ? receivedIn(open.trace) - receivedIn(first.trace) : 0}
    />
  );
}

const NONE = new Int32Array();
const TABS = { waterfall: 'Waterfall', flame: 'Flame graph', statistics: 'Statistics', events: 'Events' };

function Loaded({ open, isRefined, added }: { open: OpenTrace; isRefined: boolean; added: number }) {
  const view = useView();
  const { trace } = open;
  const { places, failure } = useFound(open, view.find ?? '');
  const matches = places ?? NONE;
  const selected = useMemo(() => placeOf(trace, view.span), [trace, view.span]);
  const folding = useMemo(() => revealing(trace, foldingOf(trace, view.fold), selected), [trace, view.fold, selected]);
  const only = view.only === '1' && matches.length > 0;
  const framework = useMemo(() => frameworkSpansIn(trace), [trace]);
  const frameworkSpans = useMemo(() => framework.reduce((sum, marked) => sum + marked, 0), [framework]);
  const rows = useMemo(() => {
    const skipped = view.framework ? undefined : framework.slice();
    matches.forEach((place) => skipped?.fill(0, place, place + 1));
    return rowsOf(trace, folding, only ? matches : undefined, selected, skipped);
  }, [trace, folding, only, matches, selected, view.framework]);
  const window = useMemo(() => windowOf(view.zoom, trace), [trace, view.zoom]);

  const partial = useBannerForMessage(open.trace.partial);
  const diagnosed = useAnswer((signal) => open.diagnosis(signal), [open.analyst, open.mayHaveErrors]);
  const { value: diagnosis = {}, failure: undiagnosed } = diagnosed;
  const errors = useMemo(() => errorsIn(trace), [trace]);
  const origin = diagnosis.cause ?? diagnosis.otherErrors?.[0];
  // The rows do not wait for the annotations, and render without them if they cannot be read.
  const { value: annotated } = useAnswer(async () => ({ trace, annotations: await open.annotations() }), [open]);
  const annotations = annotated?.trace === trace ? annotated.annotations : undefined;
  const inView = useRef<HTMLElement>(null);

  const select = (place: number) =>
    change(place < 0 ? { span: undefined } : { span: idOf(trace, place), tab: undefined }, true);
  const step = (among: Int32Array, forward: boolean) => {
    // Read from the URL, not from the last render: key presses can be faster than rendering.
    const now = placeOf(trace, currentView().span);
    const next = forward ? (among.find((i) => i > now) ?? among[0]) : (among.findLast((i) => i < now) ?? among.at(-1));
    if (next !== undefined) {
      select(next);
    }
  };
  const toError = () =>
    origin && !errors.includes(placeOf(trace, currentView().span))
      ? select(placeOf(trace, origin.spanID))
      : step(errors, true);
  const turn = (row: number) => {
    const hides = row >= 0 && selected > row && selected <= row + trace.below[row]!;
    change({ fold: foldingText(trace, turned(folding, row)), ...(hides && { span: undefined }) }, true);
  };
  useEffect(() => {
    const first = firstReceived(trace);
    document.title = `${serviceOf(trace, first)} ${nameOf(trace, first)} – tempo`;
  }, [trace]);
  useEffect(() => {
    const actions: Record<string, () => void> = {
      n: () => step(matches, true),
      p: () => step(matches, false),
      e: toError,
      Escape: () => select(-1),
    };
    const pressed = (event: KeyboardEvent) => {
      const typing = event.target instanceof Element && event.target.closest('input, textarea, select, dialog');
      const off = event.key.length === 1 && currentSettings().letters === 'off';
      if (!typing && !off && !event.ctrlKey && !event.metaKey && !event.altKey) {
        actions[event.key]?.();
      }
    };
    addEventListener('keydown', pressed);
    return () => removeEventListener('keydown', pressed);
  });

  const tab = view.tab ?? 'waterfall';
  const path = view.path !== 'no';
  const time = view.time === 'self' ? 'self' : 'path';
  return (
    <>
      <TraceHeading
        open={open}
        errors={diagnosed.running ? 0 : errors.length && (errorCountOf(diagnosis) || errors.length)}
        request={diagnosis.request}
        handled={diagnosis.outcome === 'handled'}
        added={added}
        genAi={annotations?.genAi}
        onError={toError}
      />
      <CauseBanner diagnosis={diagnosis} onSelect={(id) => select(placeOf(trace, id))} />
      {undiagnosed instanceof Error && (
        <p class="note">{`The root cause of the errors is not known: ${visible(undiagnosed.message)}`}</p>
      )}
      <FailedConsumers open={open} />
      {isRefined && <Repeats open={open} />}
      {notesOn(open, partial).map((text) => (
        <p class="note">{text}</p>
      ))}
      <div class="tools">
        <div class="tabs" role="tablist">
          {Object.entries(TABS).map(([name, title]) => (
            <button
              type="button"
              role="tab"
              aria-selected={tab === name}
              onClick={() => change({ tab: name === 'waterfall' ? undefined : name })}
            >
              {title}
            </button>
          ))}
        </div>
        {trace.skew > 0 && (
          <label
            class="check"
            title="Some spans are outside of the spans that waited for them: correct this clock skew"
          >
            <input
              type="checkbox"
              checked={view.clocks === 'aligned'}
              onChange={(event) => change({ clocks: event.currentTarget.checked ? 'aligned' : undefined }, true)}
            />{' '}
            align clocks
          </label>
        )}
        {tab === 'waterfall' ? (
          <FindInTrace places={places} selected={selected} onStep={(forward) => step(matches, forward)} />
        ) : (
          tab !== 'events' && (
            <label class="find">
              By
              <select value={time} onChange={(event) => change({ time: event.currentTarget.value }, true)}>
                <option value="path">time on the critical path</option>
                <option value="self">self time</option>
              </select>
            </label>
          )
        )}
      </div>
      {failure !== undefined && <Problem failure={failure} />}
      {tab === 'statistics' ? (
        <Statistics open={open} time={time} />
      ) : tab === 'flame' ? (
        <FlameGraph open={open} time={time} />
      ) : tab === 'events' ? (
        <Events open={open} />
      ) : (
        <div class={selected >= 0 ? 'trace with-details' : 'trace'}>
          <div class="spans">
            <Minimap trace={trace} errors={errors} window={window} inView={inView}>
              <Choices folding={folding} path={path} frameworkSpans={frameworkSpans} />
            </Minimap>
            <Waterfall
              trace={trace}
              rows={rows}
              folding={folding}
              window={window}
              selected={selected}
              matches={matches}
              errors={errors}
              annotations={annotations}
              path={path}
              inView={inView}
              onSelect={select}
              onTurn={turn}
            />
          </div>
          {selected >= 0 && <DetailsOfSpan key={view.span} open={open} place={selected} onClose={() => select(-1)} />}
        </div>
      )}
    </>
  );
}

const LEVELS = [1, 2, 3, 4, 5];

/** The part of the trace that the waterfall shows. */
function Choices({ folding, path, frameworkSpans }: { folding: Folding; path: boolean; frameworkSpans: number }) {
  return (
    <div class="choices">
      <select
        aria-label="Spans to show"
        value={folding.path ? 'path' : String(folding.levels || '')}
        onChange={(event) => change({ fold: event.currentTarget.value }, true)}
      >
        <option value="">All levels</option>
        {LEVELS.map((levels) => (
          <option value={String(levels)}>{count(levels, 'level')}</option>
        ))}
        <option value="path">Critical path only</option>
      </select>
      <label class="check" title="Mark what the trace waited for: the line below the bars">
        <input
          type="checkbox"
          checked={path}
          onChange={(event) => change({ path: event.currentTarget.checked ? undefined : 'no' }, true)}
        />{' '}
        critical path
      </label>
      <FrameworkSwitch spans={frameworkSpans} />
    </div>
  );
}

const MOST_MOVES = 4;
/** Of the duration of a trace. */
const NOTABLE_SKEW = 0.1;

/** Notices about the trace: missing parts, and adjustments that were made. */
export function notesOn({ trace, moves }: OpenTrace, partial: string): string[] {
  const notes: string[] = [];
  if (partial) {
    notes.push(visible(partial));
  }
  if (trace.absent > 0) {
    const root = trace.absent === 1 && trace.status[0] === ABSENT;
    notes.push(
      root
        ? 'The first span has not been received.'
        : `${trace.absent === 1 ? 'A span has' : `${count(trace.absent, 'span')} have`} not been received, but others name ${trace.absent === 1 ? 'it' : 'them'} as their parent.`,
    );
  }
  if (moves.length > 0) {
    const all = [
      ...new Set(moves.map(({ service, by }) => `${visible(trace.texts[service] || 'unnamed')} by ${signed(by)}`)),
    ];
    const more = all.length > MOST_MOVES ? ` and ${count(all.length - MOST_MOVES, 'other')}` : '';
    notes.push(`Clocks are aligned: moved ${all.slice(0, MOST_MOVES).join(', ')}${more}.`);
  } else if (trace.skew > NOTABLE_SKEW * trace.duration) {
    notes.push(
      `The clocks of its services differ by ${duration(trace.skew)} or more, which distorts the trace's times.`,
    );
  }
  return notes;
}

/** The visible time window, written as `FROM-TO` in nanoseconds. */
function windowOf(zoom: string | undefined, trace: Trace): Window {
  const [from, to] = (zoom ?? '').split('-').map(Number);
  return from !== undefined && to !== undefined && from >= 0 && to > from ? { from, to } : windowOfWhole(trace);
}
