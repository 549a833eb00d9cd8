import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { useOnScreen } from "../../ui/use-on-screen.ts";

/** A line between two elements that have a `data-port`. */
export interface Wire {
  readonly from: string;
  readonly to: string;
  /** Records per second; null if not measured. */
  readonly rate: number | null;
}

interface WiresProps {
  wires: readonly Wire[];
  direction: "right" | "down";
  recordsPerDot: number;
  /** False while the rates are not current. */
  isMoving: boolean;
}

const DOT_SPACING_PX = 14;
/** Twenty frames a second suffice at these speeds. Animation frames would wake the page three times as often. */
const FRAME_MS = 50;

/** Draws the wires over its parent. Dots pass along each one in proportion to its rate. */
export function Wires({ wires, direction, recordsPerDot, isMoving }: WiresProps) {
  const ref = useRef<SVGSVGElement>(null);
  const [paths, setPaths] = useState<ReadonlyMap<string, string>>(new Map());
  // Any render can move a port, and so can a resize of a port or of the parent.
  useLayoutEffect(() => {
    const box = ref.current!.parentElement!;
    const measure = () => {
      const measured = measurePaths(box, wires, direction);
      setPaths((known) => (JSON.stringify([...known]) === JSON.stringify([...measured]) ? known : measured));
    };
    const observer = new ResizeObserver(measure);
    for (const element of [box, ...box.querySelectorAll("[data-port]")]) observer.observe(element);
    return () => observer.disconnect();
  });
  const movesDots = useOnScreen(ref) && isMoving && wires.some(({ rate }) => (rate ?? 0) > 0);
  useEffect(() => (movesDots ? moveDots(ref.current!) : undefined), [movesDots]);
  const highestRate = Math.max(1, ...wires.map(({ rate }) => rate ?? 0));
  return (
    <svg
      ref={ref}
      aria-hidden
      fill="none"
      className="pointer-events-none absolute inset-0 size-full will-change-transform"
    >
      {wires.map((wire) => {
        const path = paths.get(keyOf(wire));
        const rate = wire.rate ?? 0;
        return (
          <g key={keyOf(wire)} data-wire={keyOf(wire)} data-rate={wire.rate ?? ""}>
            {rate === 0 ? (
              <path d={path} stroke="var(--line-strong)" strokeDasharray={wire.rate === null ? "3 3" : undefined} />
            ) : (
              <>
                <path
                  d={path}
                  stroke="var(--g-sky)"
                  strokeOpacity={0.22}
                  strokeWidth={2 + 7 * Math.sqrt(rate / highestRate)}
                />
                <path
                  d={path}
                  stroke="var(--g-blue)"
                  strokeWidth={4}
                  strokeLinecap="round"
                  strokeDasharray={`0 ${DOT_SPACING_PX}`}
                  data-px-per-second={(rate / recordsPerDot) * DOT_SPACING_PX}
                />
              </>
            )}
          </g>
        );
      })}
    </svg>
  );
}

function keyOf({ from, to }: Wire): string {
  return `${from}>${to}`;
}

function measurePaths(box: Element, wires: readonly Wire[], direction: WiresProps["direction"]): Map<string, string> {
  const origin = box.getBoundingClientRect();
  const ports = new Map(
    Array.from(box.querySelectorAll<HTMLElement>("[data-port]"), (element) => {
      const { x, y, width, height } = element.getBoundingClientRect();
      return [element.dataset["port"], new DOMRect(x - origin.x, y - origin.y, width, height)];
    }),
  );
  // The brokers can scroll, so the wires end at their frame.
  const frame = ports.get("brokers");
  const paths = new Map<string, string>();
  for (const wire of wires) {
    const [from, to] = [ports.get(wire.from), ports.get(wire.to)];
    if (from === undefined || to === undefined || frame === undefined) continue;
    if (direction === "down") {
      paths.set(keyOf(wire), `M${origin.width / 2} ${from.bottom}V${to.top}`);
      continue;
    }
    const [x1, x2] = from.right <= frame.left ? [from.right, frame.left] : [frame.right, to.left];
    const [y1, y2] = [from.top + from.height / 2, to.top + to.height / 2];
    const middle = (x1 + x2) / 2;
    paths.set(keyOf(wire), `M${x1} ${y1}C${middle} ${y1} ${middle} ${y2} ${x2} ${y2}`);
  }
  return paths;
}

/**
 * Advances the dots until the returned function is called. Each frame reads the speeds, so a new rate causes no jump.
 */
function moveDots(svg: SVGSVGElement): () => void {
  const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");
  let lastMs = performance.now();
  const timer = setInterval(() => {
    if (reducedMotion.matches) return;
    const nowMs = performance.now();
    for (const { style, dataset } of svg.querySelectorAll<SVGPathElement>("[data-px-per-second]")) {
      const stepPx = (Number(dataset["pxPerSecond"]) * (nowMs - lastMs)) / 1_000;
      style.strokeDashoffset = String(((Number.parseFloat(style.strokeDashoffset) || 0) - stepPx) % DOT_SPACING_PX);
    }
    lastMs = nowMs;
  }, FRAME_MS);
  return () => clearInterval(timer);
}
