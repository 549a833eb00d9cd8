/** The frames from which a client learns whether a subscription is current. */
import Type from "typebox";
import { literals, PartitionSchema } from "../rest/common.ts";
import { SubId } from "./ws-fields.ts";

export const AvailabilityFrame = Type.Object({
  t: Type.Literal("availability"),
  id: SubId,
  topic: Type.String(),
  unavailable: Type.Array(PartitionSchema, { description: "the partitions that cannot be read; empty: all are back" }),
});

export const ProgressFrame = Type.Object(
  {
    t: Type.Literal("progress"),
    id: SubId,
    topic: Type.String(),
    behind: Type.Union([literals(["transaction", "lagging"]), Type.Null()], {
      description: "why offsets that were acknowledged several seconds ago have not been sent; null: they have",
    }),
  },
  { description: "Only with progress. Sent at first and after each change; lagging is repeated each second." },
);

export const LogStartFrame = Type.Object(
  {
    t: Type.Literal("log_start"),
    id: SubId,
    topic: Type.String(),
    log_start: Type.String({ description: "a cursor; the records before it were deleted" }),
  },
  { description: "Only with progress. A log start offset has moved." },
);

export const ServerHeartbeatFrame = Type.Object({
  t: Type.Literal("heartbeat"),
  clock_ms: Type.Optional(
    Type.Integer({
      description: "a monotonic clock. The messages up to the next clock_ms were sent less than a second after it",
    }),
  ),
  echo: Type.Optional(Type.Number({ description: "that of the client's heartbeat to which this one responds" })),
});
