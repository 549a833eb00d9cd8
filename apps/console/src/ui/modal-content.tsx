import { Dialog as Radix } from "radix-ui";
import type { ComponentProps } from "react";
import { useState } from "react";

/**
 * The content of a modal, which restores the focus when it closes. Radix does so only for its own triggers, but our
 * modals open from rows, shortcuts and URLs.
 */
export function ModalContent(props: ComponentProps<typeof Radix.Content>) {
  // Read before a field in the content takes the focus.
  const [opener] = useState(() => document.activeElement);
  return (
    <Radix.Content
      {...props}
      onCloseAutoFocus={(event) => {
        event.preventDefault();
        // Another page or dialog has already taken the focus.
        if (document.activeElement !== document.body) return;
        const isThere = opener instanceof HTMLElement && opener !== document.body && opener.isConnected;
        (isThere ? opener : document.getElementById("main"))?.focus({ preventScroll: true });
      }}
    />
  );
}
