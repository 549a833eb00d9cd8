import type { TraceStage } from "../../rest/trace-record.ts";

/** Stages that take the same time stand in the order in which one leads to the next. */
const order = ["received", "appended", "sent", "stored", "readable", "answered", "delivered", "committed"];

/** By time. */
export function inOrder(stages: readonly TraceStage[]): readonly TraceStage[] {
  return stages.toSorted((a, b) => a.ms - b.ms || order.indexOf(a.stage) - order.indexOf(b.stage));
}

/**
 * The group that a delivery was for: a fetch does not name it, a commit does. Known only where one client of that name fetched and one group
 * committed by it.
 */
export function groupOf({ client_id: client }: TraceStage, stages: readonly TraceStage[]): string | null {
  const of = (stage: string) => stages.filter((one) => one.stage === stage && one.client_id === client);
  const [commits, deliveries] = [of("committed"), of("delivered")];
  return commits.length === 1 && deliveries.length === 1 ? (commits[0]?.group ?? null) : null;
}

/** A stage as a sentence. */
export function describeStage(stage: TraceStage, stages: readonly TraceStage[], leader: number | null): string {
  switch (stage.stage) {
    case "received":
      return "The leader has the whole request";
    case "appended":
      return "In the log of the leader";
    case "sent":
      return `On its way to broker ${stage.broker}`;
    case "stored":
      return stage.broker === leader ? "On the disk of the leader" : `On the disk of broker ${stage.broker}`;
    case "readable":
      return "The high watermark has passed it";
    case "answered":
      return "The producer has its answer";
    case "delivered": {
      const group = groupOf(stage, stages);
      const client = stage.client_id ?? "a client without a name";
      return group === null ? `Delivered to ${client} (${stage.remote})` : `Delivered to group ${group}, by ${client}`;
    }
    case "committed":
      return `Committed by group ${stage.group}`;
    default:
      return stage.stage;
  }
}
