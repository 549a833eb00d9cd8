import type { FocusEvent, PointerEvent } from "react";
import { useCallback, useState } from "react";

/** Whether somebody attends to the rows of a live table, which then must not run away, and what tells of it. */
export interface Attention {
  readonly isAttended: boolean;
  /** For the element around the table. */
  readonly handlers: {
    onPointerMove(event: PointerEvent): void;
    onPointerLeave(): void;
    onFocus(event: FocusEvent): void;
    onBlur(): void;
  };
  /** The `ref` of that element where it comes and goes: nobody attends to what is gone. Has a stable identity. */
  readonly watch: (element: HTMLElement | null) => () => void;
  /** Whether the table is scrolled away from where new rows come. Has a stable identity. */
  readonly setScrolled: (isScrolled: boolean) => void;
}

/** Tracks whether the user hovers over a table, has focused a row, or has scrolled away from the newest rows. */
export function useAttention(): Attention {
  const [isPointed, setPointed] = useState(false);
  const [isFocused, setFocused] = useState(false);
  const [isScrolled, setScrolled] = useState(false);
  return {
    isAttended: isPointed || isFocused || isScrolled,
    handlers: {
      // A finger that touches the list is about to scroll it.
      onPointerMove: (event) => setPointed(event.pointerType === "mouse"),
      onPointerLeave: () => setPointed(false),
      onFocus: (event) => setFocused(event.target.matches(":focus-visible")),
      onBlur: () => setFocused(false),
    },
    watch: useCallback(
      () => () => {
        setPointed(false);
        setFocused(false);
        setScrolled(false);
      },
      [],
    ),
    setScrolled,
  };
}
