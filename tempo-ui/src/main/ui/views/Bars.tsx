import type { ComponentChildren } from 'preact';

import { spanDuration } from '../parts/format';
import type { Window } from './SpanTree';

/** A part of the time, in nanoseconds from the start of the trace. */
export interface Part {
  from: number;
  to: number;
}

/** A bar over a part of the time; nothing if it is out of view. */
export function Bar({ window, kind, from, to }: { window: Window; kind: string } & Part) {
  const [left, right] = [percentOf(window, from), percentOf(window, to)];
  return from > window.to || to < window.from ? null : <i class={kind} style={{ left: `${left}%`, width: `${right - left}%` }} />;
}

function percentOf(window: Window, at: number): number {
  return Math.min(100, Math.max(0, (100 * (at - window.from)) / (window.to - window.from)));
}

const PLACES = 1000;

/** Joins parts of a time that would touch in the picture. There may be very many, in any order. */
export class JoinedParts {
  private readonly from = new Float64Array(PLACES).fill(Infinity);
  private readonly to = new Float64Array(PLACES).fill(-Infinity);

  constructor(private readonly window: Window) {}

  add(from: number, to: number): void {
    const at = Math.floor((PLACES * (from - this.window.from)) / (this.window.to - this.window.from));
    const place = Math.max(0, Math.min(PLACES - 1, at));
    this.from[place] = Math.min(this.from[place]!, from);
    this.to[place] = Math.max(this.to[place]!, to);
  }

  /** In the order of their beginnings. */
  get parts(): Part[] {
    const gap = (this.window.to - this.window.from) / PLACES;
    const parts: Part[] = [];
    this.from.forEach((from, place) => {
      const last = parts.at(-1);
      if (last && from - last.to < gap) {
        last.to = Math.max(last.to, this.to[place]!);
      } else if (from < Infinity) {
        parts.push({ from, to: this.to[place]! });
      }
    });
    return parts;
  }
}

/**
 * A text beside a bar, where there is room: after it, before it, or in it.
 *
 * @param label how much of the width it takes, in percent
 */
export function Beside({ window, from, to, label, children }: { window: Window; label: number; children: ComponentChildren } & Part) {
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

/** How long something took, beside its bar. */
export function Took(place: { window: Window; label: number } & Part) {
  return <Beside {...place}>{spanDuration(place.to - place.from)}</Beside>;
}
