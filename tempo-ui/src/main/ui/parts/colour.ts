export interface Colour {
  [property: string]: string;
  '--hue': string;
  '--shade': string;
}

/** Hues that are easy to tell apart, each in a dark and a light shade. Red is left for errors. */
const HUES = [255, 150, 75, 310, 200, 115, 345];
const [FIRST_HUE, LAST_HUE] = [60, 345];
const SHADES = 3;

/** A service's colour. It follows from the name alone (by FNV-1a), so it is the same for everyone. */
export function hue(service: string): Colour {
  let hash = 0x811c9dc5;
  for (let i = 0; i < service.length; i++) {
    hash = Math.imul(hash ^ service.charCodeAt(i), 0x01000193) >>> 0;
  }
  return {
    '--hue': String(FIRST_HUE + (hash % (LAST_HUE - FIRST_HUE))),
    '--shade': String(((hash >>> 16) % SHADES) / (SHADES - 1)),
  };
}

/** Colours for a list of other things; neighbours differ clearly. */
export function hueAt(index: number): Colour {
  return { '--hue': String(HUES[index % HUES.length]), '--shade': String(Math.floor(index / HUES.length) & 1) };
}
