export interface Colour {
  [property: string]: string;
  '--hue': string;
  '--shade': string;
}

/** Hues that are easy to tell apart, each in a dark and a light shade. Red is left for errors. */
const HUES = [255, 150, 75, 310, 200, 115, 345];
const COLOURS = 2 * HUES.length;
const KEY = 'tempo-colours';
const MOST_KEPT = 200;

const assigned = new Map<string, number>(stored());
const uses = Array.from(
  { length: COLOURS },
  (_, index) => [...assigned.values()].filter((one) => one === index).length,
);

function stored(): [string, number][] {
  try {
    return Object.entries(JSON.parse(sessionStorage.getItem(KEY) ?? '{}') as Record<string, number>);
  } catch {
    return []; // storage is disabled
  }
}

/** A service's colour. It gets the least used one, so 14 services all differ, and keeps it in every view of this tab. */
export function hue(service: string): Colour {
  let index = assigned.get(service);
  if (index === undefined) {
    index = uses.indexOf(Math.min(...uses));
    uses[index]!++;
    assigned.set(service, index);
    try {
      if (assigned.size <= MOST_KEPT) {
        sessionStorage.setItem(KEY, JSON.stringify(Object.fromEntries(assigned)));
      }
    } catch {
      // The colour is kept until the page is reloaded.
    }
  }
  return hueAt(index);
}

/** Colours for a list of other things; neighbours differ clearly. */
export function hueAt(index: number): Colour {
  return { '--hue': String(HUES[index % HUES.length]), '--shade': String(Math.floor(index / HUES.length) & 1) };
}
