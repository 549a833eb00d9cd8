/** happy-dom has no layout, so here every element fills the screen. The browser tests cover real sizes. */
import { vi } from "vitest";

/** Wide enough for every column of every table. */
const WIDTH_PX = 2_400;
const HEIGHT_PX = 900;

/** Lasts until the mocks and the globals are restored. */
export function fixElementSizes(): void {
  for (const name of ["clientWidth", "offsetWidth"] as const)
    vi.spyOn(HTMLElement.prototype, name, "get").mockReturnValue(WIDTH_PX);
  for (const name of ["clientHeight", "offsetHeight"] as const)
    vi.spyOn(HTMLElement.prototype, name, "get").mockReturnValue(HEIGHT_PX);
  vi.spyOn(Element.prototype, "getBoundingClientRect").mockReturnValue(new DOMRect(0, 0, WIDTH_PX, HEIGHT_PX));
  vi.stubGlobal("innerWidth", WIDTH_PX).stubGlobal("innerHeight", HEIGHT_PX);
  vi.stubGlobal("ResizeObserver", Observer).stubGlobal("IntersectionObserver", Observer);
}

/** Reports once that the element is on the screen. */
class Observer {
  readonly #report: (entries: object[]) => void;

  constructor(report: (entries: object[]) => void) {
    this.#report = report;
  }

  observe(target: Element): void {
    this.#report([{ target, isIntersecting: true, contentRect: target.getBoundingClientRect() }]);
  }

  unobserve(): void {}
  disconnect(): void {}
}
