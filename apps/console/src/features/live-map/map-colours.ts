import type { ReplicaState } from "../../replicas/replica-state.ts";

/** The theme's colours, resolved for a canvas. */
export interface MapColours {
  readonly ink: string;
  readonly quiet: string;
  readonly line: string;
  readonly track: string;
  readonly leader: string;
  readonly dot: string;
  readonly group: string;
  readonly bars: Readonly<Record<ReplicaState, string>>;
  readonly font: string;
}

/** Reads the theme's colours. It forces a style recalculation, so call it only when the theme changes. */
export function readMapColours(): MapColours {
  const style = getComputedStyle(document.documentElement);
  const colour = (name: string) => style.getPropertyValue(name).trim();
  return {
    ink: colour("--ink"),
    quiet: colour("--ink-3"),
    line: colour("--line"),
    track: colour("--hover"),
    leader: colour("--g-orange"),
    dot: colour("--g-sky"),
    group: colour("--g-purple"),
    bars: {
      leader: colour("--g-blue"),
      "in-sync": colour("--g-green"),
      "catching-up": colour("--g-orange"),
      offline: colour("--g-muted"),
    },
    font: getComputedStyle(document.body).fontFamily,
  };
}
