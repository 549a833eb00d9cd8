import { HTTP_CLIENT_ID } from "@vitrine/core";
import type { TraceStage } from "../../rest/trace-record.ts";

/** Causal order, which breaks ties between stages with the same time. */
const order = ["received", "appended", "sent", "stored", "readable", "answered", "delivered", "committed"];

/** The stages sorted by time. */
export function inOrder(stages: readonly TraceStage[]): readonly TraceStage[] {
  return stages.toSorted((a, b) => a.ms - b.ms || order.indexOf(a.stage) - order.indexOf(b.stage));
}

/**
 * Infers a delivery's group, because only commits name it. Null unless the client id has exactly one delivery and one
 * commit.
 */
export function groupOf({ client_id: client }: TraceStage, stages: readonly TraceStage[]): string | null {
  const of = (stage: string) => stages.filter((one) => one.stage === stage && one.client_id === client);
  const [commits, deliveries] = [of("committed"), of("delivered")];
  return commits.length === 1 && deliveries.length === 1 ? (commits[0]?.group ?? null) : null;
}

export function describeStage(stage: TraceStage, stages: readonly TraceStage[], leader: number | null): string {
  switch (stage.stage) {
    case "received":
      return "Request received by the leader";
    case "appended":
      return "Appended to the leader's log";
    case "sent":
      return `Sent to broker ${stage.broker}`;
    case "stored":
      return stage.broker === leader ? "Written to disk on the leader" : `Written to disk on broker ${stage.broker}`;
    case "readable":
      return "High watermark advanced";
    case "answered":
      return "Acknowledged to the producer";
    case "delivered": {
      const group = groupOf(stage, stages);
      // All HTTP readers share this id and the gateway's address, so neither identifies one.
      if (stage.client_id === HTTP_CLIENT_ID) return "Fetched for HTTP readers or the console";
      const client = stage.client_id ?? "a client without an ID";
      return group === null ? `Delivered to ${client} (${stage.remote})` : `Delivered to ${client} in group ${group}`;
    }
    case "committed":
      return `Committed by group ${stage.group}`;
    default:
      return stage.stage;
  }
}

/** A bar's length from 0 to 1. The scale is logarithmic, because the stages differ by orders of magnitude. */
export function barShare(ms: number, longestMs: number): number {
  return longestMs <= 0 ? 0 : Math.log1p(Math.max(0, ms)) / Math.log1p(longestMs);
}
