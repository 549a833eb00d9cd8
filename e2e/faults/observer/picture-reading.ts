/** Reads the pictures of the partition view as they are in the DOM, with the position of each shape on the screen. */
import type { Page } from "@playwright/test";

/** An element, with its horizontal edges in pixels. */
export interface Shape {
  readonly left: number;
  readonly right: number;
  readonly text: string;
  /** Its `data-` attributes, such as `logEnd` for `data-log-end`. */
  readonly data: Readonly<Record<string, string | undefined>>;
}

export interface DrawnCell extends Shape {
  /** What a screen reader says. */
  readonly name: string | null;
  /** What is painted in it. */
  readonly face: { readonly look: string; readonly label: string; readonly hue: string };
}

/** A replica, the records that it has discarded, or a reader. */
export interface DrawnRow extends Shape {
  readonly cells: readonly DrawnCell[];
  readonly ranges: readonly Shape[];
  readonly unknownLanes: readonly Shape[];
  /** The red frames around records that the leader does not have. */
  readonly frames: readonly Shape[];
  readonly watermarks: readonly Shape[];
  readonly cursors: readonly Shape[];
  readonly lagLines: readonly Shape[];
  readonly notes: readonly Shape[];
}

export interface DrawnPicture extends Shape {
  readonly axes: readonly Shape[];
  readonly ticks: readonly Shape[];
  readonly watermarkLabels: readonly Shape[];
  readonly rows: readonly DrawnRow[];
}

/** The offsets of a cell, a range or a discarded row. `to` is exclusive. */
export const spanOf = ({ data }: Shape) => ({ from: Number(data["from"]), to: Number(data["to"]) });

/** All pictures are read at the same moment. */
export function readPictures(page: Page): Promise<DrawnPicture[]> {
  return page.locator("[data-testid=log-pictures] [data-leader]").evaluateAll((pictures) => {
    type Drawn = (typeof pictures)[number];
    const within = (parent: Drawn, selector: string): Drawn[] => Array.from(parent.querySelectorAll(selector));
    const shapeOf = (element: Drawn): Shape => {
      const { left, right } = element.getBoundingClientRect();
      return { left, right, text: element.textContent, data: { ...element.dataset } };
    };
    const shapes = (parent: Drawn, selector: string) => within(parent, selector).map(shapeOf);
    const cellOf = (cell: Drawn): DrawnCell => {
      const { dataset, style } = within(cell, ".log-cell")[0]!;
      const face = { look: dataset["look"] ?? "", label: dataset["label"] ?? "", hue: style.getPropertyValue("--hue") };
      return { ...shapeOf(cell), name: cell.getAttribute("aria-label"), face };
    };
    const rowOf = (row: Drawn): DrawnRow => ({
      ...shapeOf(row),
      cells: within(row, ".log-item").map(cellOf),
      ranges: shapes(row, "[data-testid=log-range]"),
      unknownLanes: shapes(row, ".log-unknown"),
      frames: shapes(row, ".log-diverged"),
      watermarks: shapes(row, ".log-watermark"),
      cursors: shapes(row, ".log-cursor"),
      lagLines: shapes(row, ".log-lag"),
      notes: shapes(row, ".log-note"),
    });
    return pictures.map((picture) => ({
      ...shapeOf(picture),
      axes: shapes(picture, "[data-testid=log-start]"),
      ticks: shapes(picture, ".log-tick"),
      watermarkLabels: shapes(picture, "[data-testid=log-end]"),
      rows: within(picture, ".live-value > [data-testid]").map(rowOf),
    }));
  });
}
