import { Dialog as Radix } from "radix-ui";
import type { ComponentProps } from "react";
import { useEffect, useState } from "react";

/** The last element outside any modal that opened one. A modal that replaces another returns the focus there. */
let pageOpener: Element | null = null;

/** A `Button` gets a new element when it is disabled or enabled, which the modal's action may have caused. */
function currentElement(element: Element | null): HTMLElement | null {
  if (!(element instanceof HTMLElement) || element === document.body) return null;
  return element.isConnected ? element : document.querySelector(`[data-button="${element.dataset["button"]}"]`);
}

/**
 * The content of a modal, which restores the focus when it closes. Radix does so only for its own triggers, but our
 * modals open from rows, shortcuts and URLs.
 */
export function ModalContent(props: ComponentProps<typeof Radix.Content>) {
  // Read before a field in the content takes the focus.
  const [opener] = useState(() => document.activeElement);
  useEffect(() => {
    if (opener !== document.body && !opener?.closest("[role=dialog]")) pageOpener = opener;
  }, [opener]);
  return (
    <Radix.Content
      {...props}
      onCloseAutoFocus={(event) => {
        event.preventDefault();
        // Another page or dialog has already taken the focus.
        if (document.activeElement !== document.body) return;
        const target = currentElement(opener) ?? currentElement(pageOpener) ?? document.getElementById("main");
        pageOpener = null;
        target?.focus({ preventScroll: true });
      }}
    />
  );
}
