/** Passes each event of the log store to the components that wait for it (T4). */
import { type LogEvent, METADATA_LOG } from "@vitrine/storage/log";
import type { MetadataRepair } from "../quorum/metadata-repair.ts";
import type { BrokerParts } from "../requests/request.ts";
import type { ColdReads } from "./cold-reads.ts";

interface LogEventReceivers extends Pick<BrokerParts, "quorum" | "partitions" | "writeStages" | "repairs"> {
  readonly reads: ColdReads;
  readonly metadataRepair: MetadataRepair;
  readonly onFatal: (reason: string) => void;
}

export function routeLogEvent(event: LogEvent, to: LogEventReceivers): void {
  switch (event.type) {
    case "committed":
      to.quorum.onLogEvent(event);
      to.partitions.onCommitted(event.logs, event.span);
      to.writeStages.committed(event.span);
      return;
    case "failed":
      to.quorum.onLogEvent(event);
      to.onFatal(`the log directory failed: ${event.reason}`);
      return;
    case "damaged":
      if (event.key === METADATA_LOG) to.metadataRepair.onDamaged(event.range);
      else to.repairs.onDamaged(event.key, event.reason);
      return;
    case "read":
    case "read-failed":
    case "found":
    case "kept":
    case "key-found":
    case "surveyed":
    case "cleaned":
    case "clean-failed":
      if (!to.reads.deliver(event)) to.quorum.onLogEvent(event);
      return;
  }
}
