import { useLayoutEffect, useState, type RefObject } from "react";

/** An element's inner width in pixels; `initialPx` until it is measured. */
export function useWidth(ref: RefObject<HTMLElement | null>, initialPx: number): number {
  const [width, setWidth] = useState(initialPx);
  useLayoutEffect(() => {
    const element = ref.current;
    if (!element) return undefined;
    const measure = () => setWidth(element.clientWidth);
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    return () => observer.disconnect();
  }, [ref]);
  return width;
}
