import type { FocusEvent, PointerEvent } from "react";
import { useCallback, useState } from "react";

/** Whether the user is interacting with a live table, whose rows must then stay still. */
export interface Interaction {
  readonly isInteracting: boolean;
  /** For the element around the table. */
  readonly handlers: {
    onPointerMove(event: PointerEvent): void;
    onPointerLeave(): void;
    onFocus(event: FocusEvent): void;
    onBlur(): void;
  };
  /** A stable `ref` callback for that element, which resets the state when it unmounts. */
  readonly watch: (element: HTMLElement | null) => () => void;
  /** Reports whether the table is scrolled away from the newest rows. Has a stable identity. */
  readonly setScrolled: (isScrolled: boolean) => void;
}

/** Tracks whether the user hovers over a table, has focused a row, or has scrolled away from the newest rows. */
export function useInteraction(): Interaction {
  const [isHovered, setHovered] = useState(false);
  const [isFocused, setFocused] = useState(false);
  const [isScrolled, setScrolled] = useState(false);
  return {
    isInteracting: isHovered || isFocused || isScrolled,
    handlers: {
      // Touch input scrolls and does not count as hovering.
      onPointerMove: (event) => setHovered(event.pointerType === "mouse"),
      onPointerLeave: () => setHovered(false),
      onFocus: (event) => setFocused(event.target.matches(":focus-visible")),
      onBlur: () => setFocused(false),
    },
    watch: useCallback(
      () => () => {
        setHovered(false);
        setFocused(false);
        setScrolled(false);
      },
      [],
    ),
    setScrolled,
  };
}
