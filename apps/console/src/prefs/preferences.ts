import { CLUSTER_COLOURS } from "@vitrine/core";
import type { ClusterColour } from "@vitrine/core";
import { useStore } from "zustand";
import { createStore } from "zustand/vanilla";
import type { TimeZoneChoice } from "../format/time.ts";

export type Theme = "system" | "light" | "dark";
export type Density = "compact" | "comfortable";

/** The user's preferences in this browser. They contain no secrets: the session is an HttpOnly cookie. */
export interface Preferences {
  readonly theme: Theme;
  readonly density: Density;
  readonly zone: TimeZoneChoice;
  /** Single-key shortcuts (Space, `/`, `g` + letter), WCAG 2.1.4: they can be switched off. */
  readonly shortcuts: boolean;
  /** Overrides the cluster's shared colour in this browser, unless null. */
  readonly colour: ClusterColour | null;
  /** Whether a topic's page draws its partitions, which reads records from the brokers, or shows their table. */
  readonly drawsLog: boolean;
}

export const defaultPreferences: Preferences = {
  theme: "system",
  density: "compact",
  zone: "local",
  shortcuts: true,
  colour: null,
  drawsLog: true,
};

const storageKey = "vitrine.preferences";

/** Missing and invalid fields fall back to their defaults. */
export function parsePreferences(text: string | null): Preferences {
  if (text === null) return defaultPreferences;
  let stored: unknown;
  try {
    stored = JSON.parse(text);
  } catch {
    return defaultPreferences;
  }
  if (typeof stored !== "object" || stored === null) return defaultPreferences;
  const { theme, density, zone, shortcuts, colour, drawsLog } = stored as Record<string, unknown>;
  return {
    theme: theme === "light" || theme === "dark" || theme === "system" ? theme : defaultPreferences.theme,
    density: density === "comfortable" || density === "compact" ? density : defaultPreferences.density,
    zone: typeof zone === "string" && isTimeZone(zone) ? zone : defaultPreferences.zone,
    shortcuts: typeof shortcuts === "boolean" ? shortcuts : defaultPreferences.shortcuts,
    colour: colourOf(colour),
    drawsLog: drawsLog !== false,
  };
}

/** A browser may still have the colour index that an earlier release stored, with 0 as the default. */
function colourOf(stored: unknown): ClusterColour | null {
  if (typeof stored === "number") return stored === 0 ? null : (CLUSTER_COLOURS[stored] ?? null);
  return CLUSTER_COLOURS.find((colour) => colour === stored) ?? null;
}

/** Whether the browser knows a zone by this name. */
export function isTimeZone(zone: string): boolean {
  if (zone === "local" || zone === "UTC") return true;
  try {
    new Intl.DateTimeFormat("en", { timeZone: zone });
    return true;
  } catch {
    return false;
  }
}

function readStored(): Preferences {
  try {
    // Through `window`, because Node has a global `localStorage` of its own, which warns when it is read.
    return parsePreferences(window.localStorage.getItem(storageKey));
  } catch {
    return defaultPreferences; // storage may be blocked
  }
}

const preferences = createStore<Preferences>(() => readStored());

/** Applies and persists the change. */
export function setPreferences(change: Partial<Preferences>): void {
  preferences.setState(change);
  try {
    window.localStorage.setItem(storageKey, JSON.stringify(preferences.getState()));
  } catch {
    // Storage may be blocked; the change then lasts until the page is reloaded.
  }
}

export function usePreference<K extends keyof Preferences>(name: K): Preferences[K] {
  return useStore(preferences, (state) => state[name]);
}

/** Keeps the root element's theme and density in sync with the preferences and the system theme. */
export function applyPreferences(root: HTMLElement): void {
  const dark = matchMedia("(prefers-color-scheme: dark)");
  const apply = () => {
    const { theme, density } = preferences.getState();
    root.dataset["theme"] = theme === "system" ? (dark.matches ? "dark" : "light") : theme;
    root.dataset["density"] = density;
  };
  apply();
  dark.addEventListener("change", apply);
  preferences.subscribe(apply);
}
