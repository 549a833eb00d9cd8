import type { ReplicaState } from "../../replicas/replica-state.ts";

/** The theme's colours, resolved for a canvas. */
export interface MapColours {
  readonly ink: string;
  readonly quiet: string;
  readonly warn: string;
  readonly bad: string;
  readonly surface: string;
  readonly watermark: string;
  readonly dot: string;
  readonly group: string;
  readonly replicas: Readonly<Record<ReplicaState, Readonly<Record<"box" | "mark" | "text" | "bar", string>>>>;
  readonly font: string;
}

/** Reads the theme's colours. It forces a style recalculation, so call it only when the theme changes. */
export function readMapColours(): MapColours {
  const style = getComputedStyle(document.documentElement);
  const colour = (name: string) => style.getPropertyValue(name).trim();
  const replica = (box: string, mark: string, text: string, bar: string) => ({
    box: colour(box),
    mark: colour(mark),
    text: colour(text),
    bar: colour(bar),
  });
  return {
    ink: colour("--ink"),
    quiet: colour("--ink-3"),
    warn: colour("--warn"),
    bad: colour("--bad"),
    surface: colour("--surface"),
    watermark: colour("--ink-2"),
    dot: colour("--g-sky"),
    group: colour("--g-purple"),
    // Followers in the ISR are grey, so that colour leads the eye to leaders and to problems.
    replicas: {
      leader: replica("--accent-soft", "--g-blue", "--ink", "--g-blue"),
      "in-sync": replica("--hover", "--g-green", "--ink-2", "--g-muted"),
      "catching-up": replica("--warn-soft", "--warn", "--warn", "--g-orange"),
      offline: replica("--bad-soft", "--bad", "--bad", "--g-red"),
    },
    font: getComputedStyle(document.body).fontFamily,
  };
}
