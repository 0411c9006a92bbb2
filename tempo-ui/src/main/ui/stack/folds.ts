import type { Entry } from './parse';

/** Consecutive entries of an exception. With a summary, they are folded behind it. */
export interface Block {
  entries: Entry[];
  summary?: string;
}

/** A deep recursion has more blocks than anyone reads. The rest of them are folded into one. */
const MOST_BLOCKS = 14;
/** The most blocks before the application's first frame. The last of them takes the rest, such as Reactor's checkpoints. */
const MOST_BEFORE_OWN = 6;
const NAMED_LIBRARIES = 3;

/**
 * Folds each run of library frames. Any other entry is a block by itself.
 *
 * @param unfolded how many of the first entries are shown in any case
 */
export function blocksOf(entries: Entry[], unfolded = 0): Block[] {
  const shown = entries.filter(({ text }) => text.trim());
  const isFolded = (at: number) => at >= unfolded && ['library', 'omitted'].includes(shown[at]!.kind);
  const own = shown.findIndex(({ kind }) => kind === 'application');
  const starts = shown
    .flatMap((_, at) => (at > 0 && isFolded(at) && isFolded(at - 1) ? [] : [at]))
    .filter((at, i) => i < MOST_BEFORE_OWN || at >= own);
  return starts.slice(0, MOST_BLOCKS).map((from, i) => {
    const isRest = i === MOST_BLOCKS - 1 && starts.length > MOST_BLOCKS;
    const run = shown.slice(from, isRest ? undefined : starts[i + 1]);
    // Folding one entry would save no room.
    return run.length === 1 ? { entries: run } : { entries: run, summary: summaryOf(run, isRest) };
  });
}

function summaryOf(run: Entry[], isRest: boolean): string {
  const frames = run.filter(({ kind }) => kind === 'library' || kind === 'application').length;
  const names = [...new Set(run.flatMap(({ library }) => library ?? []))];
  if (isRest || names.length === 0 || run.some(({ kind }) => kind === 'text')) {
    return `${run.length.toLocaleString('en')} more`;
  }
  const others = names.length > NAMED_LIBRARIES ? ' and others' : '';
  return `${frames.toLocaleString('en')} ${frames === 1 ? 'frame' : 'frames'} in ${names.slice(0, NAMED_LIBRARIES).join(', ')}${others}`;
}
