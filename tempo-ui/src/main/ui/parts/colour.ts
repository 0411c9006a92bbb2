import { storedList } from '../state/stored';

export interface Colour {
  [property: string]: string;
  '--hue': string;
  '--shade': string;
}

/** Hues that are easy to tell apart, each in a dark and a light shade. Red is left for errors. */
const HUES = [255, 150, 75, 310, 200, 115, 345];
const COLOURS = 2 * HUES.length;

/** By the FNV-1a hash of the name alone, so that browsers mostly agree. */
function indexOf(service: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < service.length; i++) {
    hash = Math.imul(hash ^ service.charCodeAt(i), 0x01000193) >>> 0;
  }
  return hash % COLOURS;
}

/** Further services get the colour of their name. */
const MOST_STORED = 500;

type Assigned = [service: string, colour: number];

/** The browser keeps the colours, since they depend on the order in which it first showed the services. */
const stored = storedList(
  'colours',
  (value): value is Assigned => Array.isArray(value) && typeof value[0] === 'string' && Number.isInteger(value[1]),
);
const taken = new Map<string, number>();

/** The colour that a service had before; else that of its name, or the next one that fewer services have. */
function colourOf(service: string): number {
  const isNew = () => !taken.has(service) && taken.size < MOST_STORED;
  if (isNew()) {
    // Another tab may have added it.
    stored.all().forEach(([name, colour]) => taken.set(name, colour));
  }
  if (isNew()) {
    const users = (colour: number) => [...taken.values()].filter((one) => one === colour).length;
    const next = [...Array(COLOURS).keys()].map((step) => (indexOf(service) + step) % COLOURS);
    taken.set(
      service,
      next.reduce((best, colour) => (users(colour) < users(best) ? colour : best)),
    );
    stored.set([...taken]);
  }
  return taken.get(service) ?? indexOf(service);
}

/** A service's colour. It is the same in all views. */
export function hue(service: string): Colour {
  return hueAt(colourOf(service));
}

/** Like `hue`, for the lines of a chart, which only colour tells apart: those whose colour is taken get a free one. */
export function paletteOf(services: string[]): typeof hue {
  const owners = new Map([...services].sort().map((service) => [colourOf(service), service]));
  const free = [...Array(COLOURS).keys()].filter((index) => !owners.has(index));
  const displaced = [...new Set(services)]
    .sort()
    .filter((service) => owners.get(colourOf(service)) !== service)
    .slice(0, free.length);
  return (service) => hueAt(free[displaced.indexOf(service)] ?? colourOf(service));
}

/** Colours for a list of other things; neighbours differ clearly. */
export function hueAt(index: number): Colour {
  return { '--hue': String(HUES[index % HUES.length]), '--shade': String(Math.floor(index / HUES.length) & 1) };
}
