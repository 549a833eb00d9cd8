import { createContext, type HTMLAttributes, type ReactNode, use } from "react";
import { classNames } from "../../ui/class-names.ts";

const NARROW_PX = 720;
const LABEL_PX = 252;
/** Room for the note after the longest log. */
const NOTE_PX = 184;

/** The horizontal measures that all rows share, so that one offset has one position in each. */
export interface Geometry {
  /** A narrow row has its label and note above its track, and a wide one has them at its ends. */
  readonly isNarrow: boolean;
  readonly labelPx: number;
  readonly trackPx: number;
}

export function geometryOf(widthPx: number): Geometry {
  if (widthPx < NARROW_PX) return { isNarrow: true, labelPx: 0, trackPx: widthPx - 2 };
  return { isNarrow: false, labelPx: LABEL_PX, trackPx: widthPx - LABEL_PX - NOTE_PX };
}

export const GeometryContext = createContext(geometryOf(0));

interface Props extends HTMLAttributes<HTMLDivElement> {
  label: ReactNode;
  note?: ReactNode;
  /** Where the row's drawing ends, and its note begins. */
  noteX?: number;
  /** The position of the high watermark. Each row draws its own piece of that line. */
  watermarkX: number | null;
  trackClassName: string;
}

/** One row of a partition's picture: what it stands for, its drawing on the offset axis, and a note. */
export function PictureRow({ label, note, noteX = 0, watermarkX, trackClassName, children, ...row }: Props) {
  const { isNarrow, labelPx, trackPx } = use(GeometryContext);
  return (
    <div {...row} className={classNames("text-xs", !isNarrow && "flex", row.className)}>
      <div
        className={classNames("flex min-w-0 shrink-0 items-center gap-x-1.5", isNarrow ? "flex-wrap pt-1" : "pr-3")}
        style={isNarrow ? undefined : { width: labelPx }}
      >
        {label}
        {isNarrow && note}
      </div>
      <div className={classNames("relative shrink-0", trackClassName)} style={{ width: trackPx }}>
        {children}
        {watermarkX !== null && <span aria-hidden className="log-watermark" style={{ left: watermarkX }} />}
        {!isNarrow && note !== undefined && (
          <div className="log-note" style={{ left: noteX, maxWidth: trackPx + NOTE_PX - noteX }}>
            {note}
          </div>
        )}
      </div>
    </div>
  );
}
