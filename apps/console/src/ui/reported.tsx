/**
 * What a connector, a query or an application reports about itself. Without a quorum, it still says "running, lag 0"
 * while its reads and commits hang, so good news is shown as unknown.
 */
import type { ComponentProps, ReactNode } from "react";
import { unknown } from "../format/numbers.ts";
import { useQuorumReason } from "../live/outage.ts";
import { Status } from "./status.tsx";

export function ReportedStatus(status: ComponentProps<typeof Status>) {
  const isUnconfirmed = useQuorumReason() !== null && status.tone === "good";
  return isUnconfirmed ? (
    <Status {...status} tone="quiet">
      Unknown
    </Status>
  ) : (
    <Status {...status} />
  );
}

export function ReportedFigure({ children }: { children: ReactNode }) {
  return useQuorumReason() === null ? children : unknown;
}
