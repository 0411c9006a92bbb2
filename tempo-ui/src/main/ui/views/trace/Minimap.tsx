import type { ComponentChildren, RefObject } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';

import { hue } from '../../parts/colour';
import { duration } from '../../parts/format';
import { change } from '../../state/url';
import { ABSENT, ERROR, serviceOf, type Trace } from '../../trace/model';
import type { Window } from '../../trace/timeAxis';
import { ROW } from './SpanTree';

/** Above this number of spans, failed ones are drawn larger. */
const FEW = 100;
/** About so many pixels of the window are above the rows. */
const ABOVE = 280;
const LEAST_DRAG = 0.005;
/** More lines would hide each other. */
const MOST_LINES = 1500;

interface Props {
  trace: Trace;
  errors: ArrayLike<number>;
  window: Window;
  /** Receives the element that marks the rows in view. */
  inView: RefObject<HTMLElement>;
  children: ComponentChildren;
}

/** The whole trace at a glance. Dragging over a part of it zooms into that time. */
export function Minimap({ trace, errors, window, inView, children }: Props) {
  const area = useRef<HTMLDivElement>(null);
  const [drag, setDrag] = useState<[number, number]>();
  const whole = Math.max(1, trace.duration);
  const zoomed = window.from > 0 || window.to < whole;
  const at = (event: PointerEvent) => {
    const { left, width } = area.current!.getBoundingClientRect();
    return Math.min(1, Math.max(0, (event.clientX - left) / width));
  };
  const finish = () => {
    if (drag) {
      const [from, to] = [Math.min(...drag), Math.max(...drag)];
      if (to - from > LEAST_DRAG) {
        change({ zoom: `${Math.floor(from * whole)}-${Math.ceil(to * whole)}` });
      }
    }
    setDrag(undefined);
  };
  const [from, to] = drag ? [Math.min(...drag), Math.max(...drag)] : [window.from / whole, window.to / whole];
  const drawing = useMemo(() => <Drawing trace={trace} errors={errors} whole={whole} />, [trace, errors]);
  // The waterfall of a small trace already shows it at a glance.
  if (!zoomed && trace.count * ROW <= innerHeight - ABOVE) {
    return <div class="minimap bare">{children}</div>;
  }
  return (
    <div class="minimap">
      {children}
      {zoomed && (
        <button
          type="button"
          class="quiet whole"
          title={`${duration(window.from)} to ${duration(window.to)} are shown`}
          onClick={() => change({ zoom: undefined })}
        >
          Whole trace
        </button>
      )}
      <div
        ref={area}
        class="area"
        aria-hidden="true"
        title="Drag over a part to zoom in"
        onPointerDown={(event) => {
          area.current!.setPointerCapture(event.pointerId);
          setDrag([at(event), at(event)]);
        }}
        onPointerMove={(event) => drag && setDrag([drag[0], at(event)])}
        onPointerUp={finish}
        onPointerCancel={() => setDrag(undefined)}
      >
        {drawing}
        <b ref={inView} />
        {(zoomed || drag) && <i style={{ left: `${100 * from}%`, width: `${100 * (to - from)}%` }} />}
      </div>
    </div>
  );
}

/** A line for each span, drawn service by service; in large traces only for a sample and for the failed spans. */
function Drawing({ trace, errors, whole }: { trace: Trace; errors: ArrayLike<number>; whole: number }) {
  const lines = new Map<string, string[]>();
  const draw = (place: number, key: string) => {
    const x = (1000 * trace.from[place]!) / whole;
    const width = Math.max(1.5, (1000 * trace.length[place]!) / whole);
    const line = `M${x.toFixed(1)} ${(((place + 0.5) * 100) / trace.count).toFixed(2)}h${width.toFixed(1)}`;
    const same = lines.get(key);
    if (same) {
      same.push(line);
    } else {
      lines.set(key, [line]);
    }
  };
  const step = Math.max(1, trace.count / MOST_LINES);
  for (let place = 0; place < trace.count; place += step) {
    const one = Math.floor(place);
    if (trace.status[one] !== ERROR && trace.status[one] !== ABSENT) {
      draw(one, serviceOf(trace, one));
    }
  }
  for (let i = 0; i < errors.length; i += Math.ceil(errors.length / MOST_LINES)) {
    draw(errors[i]!, '');
  }
  return (
    <svg viewBox="0 0 1000 100" preserveAspectRatio="none">
      {[...lines].map(([service, parts]) => (
        <path
          d={parts.join('')}
          class={service === '' ? (trace.count > FEW ? 'bad rare' : 'bad') : ''}
          style={service === '' ? undefined : hue(service)}
        />
      ))}
    </svg>
  );
}
