import { Store, useStore } from './store';

/** User preferences for all views, stored in the browser. */
export interface Settings {
  theme: 'system' | 'light' | 'dark';
  /** `local`, `utc`, or a name such as `Europe/Berlin`. */
  zone: string;
  /** Whether a trace shows times to the nanosecond. */
  nanos: boolean;
  /** The width of a span's details in pixels; 0 for the default. */
  panel: number;
  letters: 'on' | 'off';
}

const KEY = 'tempo-settings';
const DEFAULTS: Settings = { theme: 'system', zone: 'local', nanos: false, panel: 0, letters: 'on' };
const settings = new Store(load());

function load(): Settings {
  try {
    return { ...DEFAULTS, ...JSON.parse(localStorage.getItem(KEY) ?? '{}') };
  } catch {
    return DEFAULTS; // storage is disabled, or its content is invalid
  }
}

export function currentSettings(): Settings {
  return settings.value;
}

export function prefer(changes: Partial<Settings>): void {
  settings.set({ ...settings.value, ...changes });
  try {
    localStorage.setItem(KEY, JSON.stringify(settings.value));
  } catch {
    // The setting is kept until the page is closed.
  }
  applyTheme();
}

export function applyTheme(): void {
  document.documentElement.dataset.theme = settings.value.theme;
}

export function useSettings(): Settings {
  return useStore(settings);
}
