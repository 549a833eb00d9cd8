import { memo } from "react";
import { sparklinePath } from "./sparkline-path.ts";

/** A small trend line. It is hidden from screen readers, because the value is shown next to it. */
export const Sparkline = memo(function Sparkline({
  values,
  width = 96,
  height = 24,
  colour = "var(--g-blue)",
  floor = 0,
  isStretched = false,
}: {
  values: readonly number[] | Float64Array;
  width?: number;
  height?: number;
  colour?: string | undefined;
  floor?: number;
  /** It fills its parent's width. */
  isStretched?: boolean;
}) {
  const line = sparklinePath(values, { width, height, floor });
  return (
    <svg
      aria-hidden
      width={isStretched ? "100%" : width}
      preserveAspectRatio="none"
      height={height}
      viewBox={`0 0 ${width} ${height}`}
      className="shrink-0 overflow-visible"
    >
      {line !== "" && (
        <>
          <path d={`${line}V${height}H0Z`} fill={colour} opacity={0.12} />
          <path
            d={line}
            fill="none"
            stroke={colour}
            strokeWidth={1.5}
            strokeLinejoin="round"
            vectorEffect="non-scaling-stroke"
          />
        </>
      )}
    </svg>
  );
});
