import { KeyRound } from "lucide-react";
import { useState } from "react";
import { useMayControl, useUser } from "../access/use-access.ts";
import { useClusterInfo } from "../live/selectors.ts";
import { Button } from "../ui/button.tsx";
import { CommandLine } from "../ui/command-line.tsx";
import { address } from "../url/root.ts";

/**
 * The gateway redirects a ticket that it rejects to this fragment. Read at load, before the router replaces the URL.
 */
const wasRejected = globalThis.location?.hash === "#link-rejected";

/** Explains why the link that was opened did not sign this browser in, and how to get another. */
export function TicketBanner() {
  const [isOpen, setOpen] = useState(wasRejected);
  return isOpen ? <Explanation onClose={() => setOpen(false)} /> : null;
}

function Explanation({ onClose }: { onClose: () => void }) {
  const mayControl = useMayControl();
  const isSignedIn = useUser() !== null;
  const hasProcesses = useClusterInfo()?.process_control === true;
  // A browser that opens its own link again is still signed in.
  if (mayControl || isSignedIn || !hasProcesses) return null;
  return (
    <div
      role="status"
      data-testid="ticket-banner"
      className="flex items-start gap-3 border-b border-line bg-warn-soft px-5 py-2 text-sm text-ink"
    >
      <KeyRound aria-hidden size={16} className="mt-0.5 shrink-0 text-warn" />
      <div className="flex min-w-0 flex-1 flex-col gap-1.5">
        <p>
          <strong className="font-semibold">This sign-in link was already used or has expired.</strong> You can view,
          produce and configure, but not control brokers or run the lab. To sign in, request a new ticket with the token
          printed at startup, and open <code className="mono break-all">{address}/?ticket=TICKET</code> within 30
          seconds.
        </p>
        <CommandLine
          label="Request a ticket"
          testId="ticket-banner-curl"
          command={`curl -X POST -H 'Authorization: Bearer TOKEN' ${address}/v1/tickets`}
        />
      </div>
      <Button size="small" onClick={onClose} data-testid="ticket-banner-close">
        Dismiss
      </Button>
    </div>
  );
}
