/** Frames for producing. Each `produce` gets exactly one response with its id, possibly an `error`. */
import Type from "typebox";
import type { Static } from "typebox";
import { PartitionSchema, ProblemSchema, strictObject } from "../rest/common.ts";
import { ProduceReply } from "../rest/records.ts";
import { PRODUCE_LIMITS } from "./ws-constants.ts";
import { strict, SubId } from "./ws-fields.ts";

const SchemaOption = Type.Optional(Type.String({ maxLength: 300, description: "as in the query of the HTTP route" }));

export const ProduceFrame = Type.Object(
  {
    t: Type.Literal("produce"),
    id: SubId,
    topic: Type.String({ minLength: 1, maxLength: 249 }),
    writes: Type.Array(
      strictObject({
        body: Type.String({ description: "the JSON text that POST /topics/{topic}/records takes" }),
        delay_ms: Type.Optional(Type.Integer({ minimum: 0, maximum: 604_800_000, description: "for queues" })),
        if_match: Type.Optional(
          Type.String({ description: "write one keyed record only if its key has this version" }),
        ),
        if_none_match: Type.Optional(Type.Literal("*", { description: "write it only if its key has no value" })),
      }),
      { maxItems: PRODUCE_LIMITS.writes, description: "may be empty, to get the partition count" },
    ),
    keyless_partition: Type.Optional(
      Type.Integer({ minimum: 0, description: "for records without a key or partition; from the last response" }),
    ),
    producer: Type.Optional(
      strictObject({
        id: Type.String({ minLength: 1, maxLength: 255, description: "unique; for one frame in progress at a time" }),
        seq: Type.Integer({ minimum: 0, maximum: PRODUCE_LIMITS.seq, description: "higher in each new frame" }),
        resent_partitions: Type.Optional(
          Type.Integer({ description: "marks a resent frame: the partition count known before it was first sent" }),
        ),
      }),
    ),
    state: Type.Optional(
      Type.Boolean({
        description: "the values must not expire: creates a missing topic compacted, and rejects one that deletes them",
      }),
    ),
    schema: SchemaOption,
    message: SchemaOption,
    key_schema: SchemaOption,
    key_message: SchemaOption,
  },
  {
    ...strict,
    description:
      "Produces with acks=all, in order per partition. Each write has its own result. With producer, the frame can " +
      "be resent to any gateway without duplicates.",
  },
);
export type ProduceFrame = Static<typeof ProduceFrame>;

export const ProducedFrame = Type.Object(
  {
    t: Type.Literal("produced"),
    id: SubId,
    results: Type.Array(
      Type.Object({
        offsets: ProduceReply.properties.offsets,
        version: ProduceReply.properties.version,
        problem: Type.Optional(ProblemSchema),
        redirected: Type.Optional(
          Type.Boolean({ description: "not written because keyless_partition has no leader; send it in a new frame" }),
        ),
      }),
    ),
    partitions: Type.Integer({ description: "the topic's partition count" }),
    keyless_partition: PartitionSchema,
  },
  {
    description:
      "The response to produce: one result for each write, in order. A result has both offsets and a problem if " +
      "only some of its partitions were written.",
  },
);
export type ProducedFrame = Static<typeof ProducedFrame>;
