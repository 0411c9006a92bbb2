import type { ComponentChildren } from 'preact';

import { spanDuration } from '../../parts/format';
import { shareOf, type Part, type Window } from '../../trace/timeAxis';

/** A bar for an interval; nothing if it is out of view. */
export function Bar({ window, kind, from, to }: { window: Window; kind: string } & Part) {
  const [left, right] = [percentOf(window, from), percentOf(window, to)];
  return from > window.to || to < window.from ? null : (
    <i class={kind} style={{ left: `${left}%`, width: `${right - left}%` }} />
  );
}

function percentOf(window: Window, at: number): number {
  return Math.min(100, Math.max(0, 100 * shareOf(window, at)));
}

const PLACES = 1000;

/** Merges intervals that would touch when drawn. There may be very many, in any order. */
export class JoinedParts {
  private readonly from = new Float64Array(PLACES).fill(Infinity);
  private readonly to = new Float64Array(PLACES).fill(-Infinity);

  constructor(private readonly window: Window) {}

  add(from: number, to: number): void {
    const at = Math.floor(PLACES * shareOf(this.window, from));
    const place = Math.max(0, Math.min(PLACES - 1, at));
    this.from[place] = Math.min(this.from[place]!, from);
    this.to[place] = Math.max(this.to[place]!, to);
  }

  /** Sorted by start. */
  get parts(): Part[] {
    const parts: Part[] = [];
    this.from.forEach((from, place) => {
      const last = parts.at(-1);
      if (last && shareOf(this.window, from) - shareOf(this.window, last.to) < 1 / PLACES) {
        last.to = Math.max(last.to, this.to[place]!);
      } else if (from < Infinity) {
        parts.push({ from, to: this.to[place]! });
      }
    });
    return parts;
  }
}

/**
 * A label for a bar, wherever it fits: after it, before it, or inside it.
 *
 * @param label its share of the width, in percent
 */
export function Beside({
  window,
  from,
  to,
  label,
  children,
}: { window: Window; label: number; children: ComponentChildren } & Part) {
  const [left, right] = [percentOf(window, from), percentOf(window, to)];
  const style = right < 100 - label ? { left: `${right}%` } : { right: `${100 - (left > label ? left : right)}%` };
  return (
    <span class={right < 100 - label || left > label ? 'took' : 'took inside'} style={style}>
      {to < window.from && '‹ '}
      {children}
      {from > window.to && ' ›'}
    </span>
  );
}

/** The duration label beside a bar. */
export function Took(place: { window: Window; label: number } & Part) {
  return <Beside {...place}>{spanDuration(place.to - place.from)}</Beside>;
}
