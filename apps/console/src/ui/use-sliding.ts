import type { RefObject } from "react";
import { useLayoutEffect, useRef } from "react";

interface Position {
  readonly row: string | undefined;
  readonly left: number;
  readonly top: number;
}

const slideMs = 700;

/**
 * Animates elements in `box` that have `data-slides="KEY"` from their previous `data-lane` to the current one, unless
 * the user prefers reduced motion. A new element starts at the one whose key is its `data-origin`. No element between
 * the box and them may be positioned.
 */
export function useSliding(box: RefObject<HTMLElement | null>, content: unknown): void {
  const positions = useRef<ReadonlyMap<string, Position>>(new Map());
  useLayoutEffect(() => {
    const elements = [...(box.current?.querySelectorAll<HTMLElement>("[data-slides]") ?? [])];
    const before = positions.current;
    // Measure all elements before animating any.
    const now = new Map(
      elements.map((element): [string, Position] => [
        element.dataset["slides"] ?? "",
        { row: element.dataset["lane"], left: element.offsetLeft, top: element.offsetTop },
      ]),
    );
    positions.current = now;
    if (matchMedia("(prefers-reduced-motion: reduce)").matches) return;
    for (const element of elements) {
      const key = element.dataset["slides"] ?? "";
      const [from, to] = [before.get(key) ?? before.get(element.dataset["origin"] ?? ""), now.get(key)];
      if (from === undefined || to === undefined || from.row === to.row) continue;
      const offset = `translate(${from.left - to.left}px, ${from.top - to.top}px)`;
      element.animate(
        [
          { transform: offset, zIndex: 1 },
          { transform: "none", zIndex: 1 },
        ],
        { duration: slideMs, easing: "cubic-bezier(0.3, 0.6, 0.2, 1)" },
      );
    }
  }, [box, content]);
}
