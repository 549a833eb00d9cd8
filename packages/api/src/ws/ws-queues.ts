/**
 * Frames of job queues. Each `receive` and `acknowledge` gets exactly one response with its id, possibly an `error`.
 */
import Type from "typebox";
import type { Static } from "typebox";
import { literals } from "../rest/common.ts";
import { AcknowledgeBody, Acknowledgement, AcknowledgeReply, ReceiveReply } from "../rest/queues.ts";
import { strict, SubId } from "./ws-fields.ts";

const QueueName = Type.String({ minLength: 1, maxLength: 1_000, pattern: "\\S" });

export const ReceiveFrame = Type.Object(
  {
    t: Type.Literal("receive"),
    id: SubId,
    queue: QueueName,
    max: Type.Optional(Type.Integer({ minimum: 1, maximum: 1_000, description: "maximum number of jobs; default 1" })),
    wait_ms: Type.Optional(
      Type.Integer({ minimum: 0, maximum: 60_000, description: "how long to wait for the first job; default 0" }),
    ),
    lock_ms: Acknowledgement.properties.lock_ms,
    worker: Type.Optional(
      Type.String({ maxLength: 200, description: "shown as the holder of the jobs; default: the caller's address" }),
    ),
    running: Type.Optional(
      Type.Integer({
        minimum: 0,
        description: "the jobs that a concurrent worker is running; enables crash isolation",
      }),
    ),
    value_format: Type.Optional(literals(["auto", "json", "text", "base64", "schema"])),
  },
  { ...strict, description: "Receives up to max jobs. Their locks and receipts outlast the connection." },
);
export type ReceiveFrame = Static<typeof ReceiveFrame>;

export const CancelFrame = Type.Object(
  { t: Type.Literal("cancel"), id: SubId },
  { ...strict, description: "Ends the wait of a receive. Its response has jobs only if it was already sent." },
);

export const AcknowledgeFrame = Type.Object(
  { t: Type.Literal("acknowledge"), id: SubId, queue: QueueName, ...AcknowledgeBody.properties },
  { ...strict, description: "Accepts, releases, rejects, extends or returns jobs, wherever they were received." },
);
export type AcknowledgeFrame = Static<typeof AcknowledgeFrame>;

export const JobsFrame = Type.Object(
  {
    t: Type.Literal("jobs"),
    id: SubId,
    reserved: Type.Optional(Type.Boolean({ description: "locked in advance, for a fast worker" })),
    ...ReceiveReply.properties,
  },
  { description: "The response to receive. It has no jobs if the wait ended or was cancelled." },
);

export const AcknowledgedFrame = Type.Object(
  { t: Type.Literal("acknowledged"), id: SubId, ...AcknowledgeReply.properties },
  { description: "The response to acknowledge: one result for each acknowledgement, in order." },
);
