import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { useWidth } from './Parts';

/** A point of the picture is shown at `scale` times its coordinates, plus `x` and `y`. */
interface Transform {
  scale: number;
  x: number;
  y: number;
}

interface Props {
  label: string;
  /** The size of the picture. */
  width: number;
  height: number;
  /** The point that is in view at first, if not all is. */
  centre?: { x: number; y: number };
  children: ComponentChildren;
}

const STEP = 1.4;
const LARGEST = 2.5;
const PAN = 80;
const DRAGGED = 4;
const LOWEST = 220;
/** In a window narrower than this many pixels, the picture begins at a scale at which its text can be read. */
const NARROW = 700;
const READABLE = 0.8;
/** Pixels of the window that the header and the query take. */
const ABOVE = 185;

/** An SVG picture that fits the window at first. Buttons, keys and Ctrl with the wheel zoom it; dragging and the arrow keys move it. */
export function Viewport({ label, width: wide, height: high, centre, children }: Props) {
  const { element, width } = useWidth<HTMLDivElement>();
  const [moved, setMoved] = useState<Transform>();
  const drag = useRef<{ x: number; y: number; from: Transform; dragged: boolean }>();

  const least = Math.min(1, width / wide, Math.max(LOWEST, innerHeight - ABOVE) / high);
  const first = width < NARROW ? Math.max(least, READABLE) : least;
  const height = Math.max(LOWEST, Math.min(innerHeight - ABOVE, Math.ceil(high * first)));
  const [left, top] = centre
    ? [
        Math.min(0, width / 2 - centre.x * first),
        high * first > height ? Math.min(0, height / 2 - centre.y * first) : (height - high * first) / 2,
      ]
    : [0, (height - high * first) / 2];
  useLayoutEffect(() => setMoved(first > least ? { scale: first, x: left, y: top } : undefined), [wide, high, width]);
  const now = moved ?? { scale: least, x: (width - wide * least) / 2, y: (height - high * least) / 2 };
  // The centre of the viewport stays within the picture.
  const move = ({ scale, x, y }: Transform) =>
    setMoved({
      scale,
      x: Math.min(width / 2, Math.max(width / 2 - wide * scale, x)),
      y: Math.min(height / 2, Math.max(height / 2 - high * scale, y)),
    });
  const zoom = (factor: number, x = width / 2, y = height / 2) => {
    const scale = Math.min(LARGEST, now.scale * factor);
    return scale <= least
      ? setMoved(undefined)
      : move({ scale, x: x - ((x - now.x) * scale) / now.scale, y: y - ((y - now.y) * scale) / now.scale });
  };
  const keys: Record<string, () => void> = {
    '+': () => zoom(STEP),
    '=': () => zoom(STEP),
    '-': () => zoom(1 / STEP),
    '0': () => setMoved(undefined),
    ArrowLeft: () => move({ ...now, x: now.x + PAN }),
    ArrowRight: () => move({ ...now, x: now.x - PAN }),
    ArrowUp: () => move({ ...now, y: now.y + PAN }),
    ArrowDown: () => move({ ...now, y: now.y - PAN }),
  };
  return (
    <div class="viewport">
      <div
        ref={element}
        class={moved ? 'zoomed' : ''}
        tabIndex={0}
        role="application"
        aria-label={`${label}. Plus and minus zoom, the arrow keys move, 0 shows all.`}
        onKeyDown={(event) => {
          if (keys[event.key] && !event.ctrlKey && !event.metaKey && !event.altKey) {
            event.preventDefault();
            keys[event.key]!();
          }
        }}
        onWheel={(event) => {
          // Touchpads report a pinch as the wheel with Ctrl.
          if (event.ctrlKey || event.metaKey) {
            event.preventDefault();
            const { left, top } = event.currentTarget.getBoundingClientRect();
            zoom(STEP ** -Math.max(-1, Math.min(1, event.deltaY / 40)), event.clientX - left, event.clientY - top);
          }
        }}
        onPointerDown={({ clientX: x, clientY: y }) => (drag.current = { x, y, from: now, dragged: false })}
        onPointerMove={(event) => {
          const start = drag.current;
          if (
            start &&
            event.buttons === 1 &&
            (start.dragged ||= Math.hypot(event.clientX - start.x, event.clientY - start.y) > DRAGGED)
          ) {
            // With pointer capture, the end of a drag does not click a link.
            event.currentTarget.setPointerCapture(event.pointerId);
            move({
              ...start.from,
              x: start.from.x + event.clientX - start.x,
              y: start.from.y + event.clientY - start.y,
            });
          }
        }}
        onPointerUp={() => (drag.current = undefined)}
        onDragStart={(event) => event.preventDefault()}
      >
        {width > 0 && (
          <svg width={width} height={height} aria-hidden="true">
            <g transform={`translate(${now.x} ${now.y}) scale(${now.scale})`}>{children}</g>
          </svg>
        )}
      </div>
      <p class="zoom">
        <button
          type="button"
          class="icon"
          aria-label="Zoom in"
          title="Zoom in (+, or Ctrl and the wheel)"
          onClick={() => zoom(STEP)}
        >
          +
        </button>
        <button type="button" class="icon" aria-label="Zoom out" title="Zoom out (−)" onClick={() => zoom(1 / STEP)}>
          −
        </button>
        <button type="button" onClick={() => setMoved(undefined)}>
          Fit
        </button>
      </p>
    </div>
  );
}
