/** An arrow from one node to another, by their keys. */
export interface Arrow {
  from: string;
  to: string;
}

export interface Layout {
  /** The column, from 0, and the position in it, in rows from the top; may be fractional. */
  nodes: Map<string, { column: number; row: number }>;
  /** For each arrow, the rows that it passes in the columns between its ends. */
  bends: Map<Arrow, { column: number; row: number }[]>;
  columns: number;
  rows: number;
}

interface Point {
  key: string;
  column: number;
  row: number;
  isBend?: boolean;
  left: Point[];
  right: Point[];
}

const SWEEPS = 6;
const BEND_ROWS = 0.25;

/**
 * Puts nodes into columns so that arrows lead to the right, and orders each column so that few of them cross. The same arrows give the same
 * picture, whatever their order. After Sugiyama, Tagawa and Toda, "Methods for visual understanding of hierarchical system structures".
 */
export function layOut(names: string[], arrows: Arrow[]): Layout {
  const keys = [...names].sort();
  const sorted = [...arrows].sort((a, b) => (`${a.from}\n${a.to}` < `${b.from}\n${b.to}` ? -1 : 1));
  const forward = withoutCycles(keys, sorted);
  const column = columnsOf(keys, forward);
  const points = new Map(
    keys.map((key): [string, Point] => [key, { key, column: column.get(key)!, row: 0, left: [], right: [] }]),
  );
  const chains = new Map<Arrow, Point[]>();
  const columns: Point[][] = [];
  points.forEach((point) => (columns[point.column] ??= []).push(point));
  for (const { arrow, from, to } of forward) {
    // A long arrow has a dummy node in each column that it passes.
    const between: Point[] = [];
    let last = points.get(from)!;
    for (let at = last.column + 1; at < column.get(to)!; at++) {
      const bend: Point = { key: `${from}\n${to}`, column: at, row: 0, isBend: true, left: [], right: [] };
      (columns[at] ??= []).push(bend);
      join(last, bend);
      between.push(bend);
      last = bend;
    }
    join(last, points.get(to)!);
    chains.set(arrow, arrow.from === from ? between : between.reverse());
  }
  order(columns);
  const rows = place(columns);
  const spot = ({ column: c, row }: Point) => ({ column: c, row });
  return {
    nodes: new Map([...points].map(([key, point]) => [key, spot(point)])),
    bends: new Map([...chains].map(([arrow, bends]) => [arrow, bends.map(spot)])),
    columns: columns.length,
    rows,
  };
}

function join(left: Point, right: Point): void {
  left.right.push(right);
  right.left.push(left);
}

interface Directed {
  arrow: Arrow;
  from: string;
  to: string;
}

/** Reverses the arrows that close a cycle. */
function withoutCycles(keys: string[], arrows: Arrow[]): Directed[] {
  const outgoing = new Map<string, Arrow[]>();
  arrows.forEach((arrow) => outgoing.set(arrow.from, [...(outgoing.get(arrow.from) ?? []), arrow]));
  const called = new Set(arrows.map(({ to }) => to));
  const state = new Map<string, 'open' | 'done'>();
  const found: Directed[] = [];
  const visit = (key: string) => {
    state.set(key, 'open');
    for (const arrow of outgoing.get(key) ?? []) {
      const back = state.get(arrow.to) === 'open';
      found.push(back ? { arrow, from: arrow.to, to: arrow.from } : { arrow, from: arrow.from, to: arrow.to });
      if (!state.has(arrow.to)) {
        visit(arrow.to);
      }
    }
    state.set(key, 'done');
  };
  [...keys.filter((key) => !called.has(key)), ...keys].forEach((key) => state.has(key) || visit(key));
  return found.filter(({ from, to }) => from !== to);
}

/** Each node is one column after the last of those that call it. */
function columnsOf(keys: string[], arrows: Directed[]): Map<string, number> {
  const callers = new Map<string, string[]>();
  arrows.forEach(({ from, to }) => callers.set(to, [...(callers.get(to) ?? []), from]));
  const column = new Map<string, number>();
  const find = (key: string): number => {
    const known = column.get(key) ?? Math.max(0, ...(callers.get(key) ?? []).map((caller) => find(caller) + 1));
    column.set(key, known);
    return known;
  };
  keys.forEach(find);
  return column;
}

/** Sorts each column by the positions of its neighbours, sweeping from both sides in turn. */
function order(columns: Point[][]): void {
  columns.forEach((points) => points.forEach((point, i) => (point.row = i)));
  for (let sweep = 0; sweep < SWEEPS; sweep++) {
    const toRight = sweep % 2 === 0;
    for (const points of toRight ? columns : [...columns].reverse()) {
      const wish = new Map(points.map((point) => [point, middle(toRight ? point.left : point.right) ?? point.row]));
      points.sort((a, b) => wish.get(a)! - wish.get(b)! || a.row - b.row);
      points.forEach((point, i) => (point.row = i));
    }
  }
}

/** Aligns nodes with their neighbours, as far as their order and spacing allow. Returns the number of rows. */
function place(columns: Point[][]): number {
  const heights = columns.map(
    (points) =>
      points.reduce((row, point, i) => (point.row = i === 0 ? 0 : row + spacing(points[i - 1]!, point)), 0) + 1,
  );
  const most = Math.max(1, ...heights);
  columns.forEach((points, i) => points.forEach((point) => (point.row += (most - heights[i]!) / 2)));
  for (let sweep = 0; sweep < SWEEPS; sweep++) {
    for (const points of sweep % 2 === 0 ? columns : [...columns].reverse()) {
      points.forEach((point) => (point.row = middle([...point.left, ...point.right]) ?? point.row));
      for (let i = 1; i < points.length; i++) {
        points[i]!.row = Math.max(points[i]!.row, points[i - 1]!.row + spacing(points[i - 1]!, points[i]!));
      }
      // Nodes that were pushed beyond the highest column move back up.
      for (let i = points.length - 1; i >= 0; i--) {
        const [point, next] = [points[i]!, points[i + 1]];
        point.row = Math.min(point.row, next ? next.row - spacing(point, next) : most - 1);
      }
    }
  }
  const all = columns.flat().sort((a, b) => a.row - b.row);
  // Rows that are empty in all columns are left out.
  let empty = all[0]?.row ?? 0;
  let last = empty;
  for (const point of all) {
    empty += Math.max(0, point.row - last - 1);
    last = point.row;
    point.row -= empty;
  }
  return (all.at(-1)?.row ?? 0) + 1;
}

/** The least distance between neighbours in a column, in rows. */
function spacing(a: Point, b: Point): number {
  return ((a.isBend ? BEND_ROWS : 1) + (b.isBend ? BEND_ROWS : 1)) / 2;
}

function middle(points: Point[]): number | undefined {
  return points.length === 0 ? undefined : points.reduce((sum, { row }) => sum + row, 0) / points.length;
}

/** Rows for each column, so that a packed layout has about the shape of a window. */
const ROWS_PER_COLUMN = 2;

/**
 * A grid for graphs that are too large for layers. Nodes are ordered by their distance from the nodes without callers;
 * each distance begins a new column unless that would make the grid too wide. Arrows have no bends.
 */
export function pack(names: string[], arrows: Arrow[]): Layout {
  const keys = [...names].sort();
  const callees = new Map(keys.map((key): [string, Arrow[]] => [key, []]));
  arrows.forEach((arrow) => callees.get(arrow.from)?.push(arrow));
  const called = new Set(arrows.map(({ to }) => to));
  const levels: string[][] = [];
  const seen = new Set<string>();
  const unseen = (candidates: string[]) => candidates.filter((key) => !seen.has(key) && seen.add(key));
  // A cycle is entered at a caller, so that what it calls comes after it.
  const callers = keys.filter((key) => callees.get(key)!.length > 0);
  for (const starts of [keys.filter((key) => !called.has(key)), ...callers.map((key) => [key])]) {
    for (let level = unseen(starts), depth = 0; level.length > 0; depth++) {
      (levels[depth] ??= []).push(...level);
      level = unseen(level.flatMap((key) => (callees.get(key) ?? []).map(({ to }) => to).sort()));
    }
  }
  const rows = Math.ceil(Math.sqrt(keys.length * ROWS_PER_COLUMN));
  const wrapped = (level: string[]) =>
    Array.from({ length: Math.ceil(level.length / rows) }, (_, i) => level.slice(i * rows, (i + 1) * rows));
  const byLevel = levels.flatMap(wrapped);
  const columns = byLevel.length <= 2 + (1.2 * keys.length) / rows ? byLevel : wrapped(levels.flat());
  const nodes = new Map(
    columns.flatMap((column, i) =>
      column.map((key, row) => [key, { column: i, row: row + (rows - column.length) / 2 }] as const),
    ),
  );
  return { nodes, bends: new Map(), columns: columns.length, rows };
}
