/**
 * A double click, or a held Enter key, is one decision. Its first part can change the page, so that the second would
 * land on a confirmation, on Cancel, or on the same button after a fast request.
 */

/** The current double click or key press has started an action or opened a dialog. */
let isSpent = false;
let isInRepeatedClick = false;

export function watchRepeatedInput(target: Pick<Window, "addEventListener">): void {
  const filter = (event: Event, isRepeat: boolean) => {
    if (!isRepeat) isSpent = false;
    if (!isSpent) return;
    event.preventDefault();
    event.stopPropagation();
  };
  const capture = { capture: true };
  target.addEventListener("keydown", (event) => filter(event, event.repeat && event.key === "Enter"), capture);
  target.addEventListener("mousedown", (event) => filter(event, event.detail > 1), capture);
  target.addEventListener(
    "click",
    (event) => {
      isInRepeatedClick = event.detail > 1;
      if (!isInRepeatedClick) return;
      filter(event, true);
      // Later than the form submission that the click causes.
      setTimeout(() => (isInRepeatedClick = false));
    },
    capture,
  );
}

/** Discards the rest of the current double click or key press. Buttons such as Next still repeat. */
export function ignoreRepeats(): void {
  isSpent = true;
}

/** Whether the event that is being handled comes from a second or later click. */
export function isRepeatedClick(): boolean {
  return isInRepeatedClick;
}
