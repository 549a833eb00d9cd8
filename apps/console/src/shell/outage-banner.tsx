import { Link } from "@tanstack/react-router";
import { CircleX } from "lucide-react";
import { electionMs } from "../features/history/stops.ts";
import { type Outage, useOutage } from "../live/outage.ts";
import { usePointInTime } from "../live/point-in-time.ts";
import { useDelayedFlag } from "../ui/use-delayed-flag.ts";

/** Longer than the failover from a frozen broker. A failure that the cluster repairs must not move the page. */
const FAILOVER_MS = 8_000;

const LINKS = {
  "no-quorum": { to: "/c/$id/brokers", text: "Go to the nodes" },
  injected: { to: "/c/$id/clients", text: "Go to the fault rules" },
  partitions: { to: "/c/$id", text: "Go to the problems" },
} as const satisfies Record<Outage["kind"], unknown>;

/** Shows the effect, the cause and the fix of an outage above every page. */
export function OutageBanner() {
  const outage = useOutage();
  const isLive = usePointInTime() === null;
  const outlastsElection = useDelayedFlag(outage?.kind === "no-quorum", electionMs);
  const outlastsFailover = useDelayedFlag(outage !== null, FAILOVER_MS);
  if (outage === null || !isLive || !(outage.kind === "injected" || outlastsElection || outlastsFailover)) return null;
  const link = LINKS[outage.kind];
  return (
    <section
      aria-label="Outage"
      data-testid="outage-banner"
      data-kind={outage.kind}
      className="flex gap-2.5 border-b border-line bg-bad-soft px-3 py-2 text-sm text-ink sm:px-5"
    >
      <CircleX aria-hidden size={16} className="mt-0.5 shrink-0 text-bad" />
      <p role="alert" className="live-value min-w-0">
        <strong className="block font-semibold">{outage.effect}</strong> {outage.cause} {outage.fix}{" "}
        <Link from="/c/$id" to={link.to} className="font-medium whitespace-nowrap underline">
          {link.text}
        </Link>
      </p>
    </section>
  );
}
