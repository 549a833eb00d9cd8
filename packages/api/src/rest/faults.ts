/** Fault rules: the body that creates one, and its state. */
import Type from "typebox";
import type { Static } from "typebox";
import { FAULT_LIMITS } from "../fault-requests.ts";
import { literals, Nullable, PartitionSchema, strictObject } from "./common.ts";

const Transport = literals(["kafka", "http", "websocket"]);
const Name = (description: string) => Type.Optional(Type.String({ minLength: 1, maxLength: 1_000, description }));
const Delay = (description: string) =>
  Type.Optional(Type.Integer({ minimum: 0, maximum: FAULT_LIMITS.delayMs, description }));
const Count = (minimum: number, description: string) =>
  Type.Optional(Type.Integer({ minimum, maximum: 4_294_967_295, description }));

export const FaultBody = strictObject({
  request: Name("a Kafka request, such as Produce, including its HTTP and WebSocket forms; default: every type"),
  via: Type.Optional(Transport),
  topic: Name("only requests for this topic"),
  partition: Type.Optional(PartitionSchema),
  group: Name("only requests of this group or queue"),
  client_id: Name("only Kafka requests with this client.id"),
  transactional_id: Name("only Kafka requests with this transactional.id"),
  broker: Count(0, "only Kafka requests to this broker"),
  error: Type.Optional(Type.String({ maxLength: 100, description: "a Kafka error, such as NOT_ENOUGH_REPLICAS" })),
  applied: Type.Optional(Type.Boolean({ description: "the request takes effect although it returns the error" })),
  disconnect: Type.Optional(
    literals(["before", "after"], { description: "closes the connection before or after the request takes effect" }),
  ),
  delay_ms: Delay("holds the request before it takes effect"),
  response_delay_ms: Delay("holds the response after the request has taken effect"),
  count_only: Type.Optional(Type.Boolean({ description: "counts the requests as hits, and does not change them" })),
  times: Count(1, "the rule ends after this many hits in the whole cluster; default: no limit"),
  skip: Count(0, "this many selected requests pass first"),
  share: Type.Optional(
    Type.Number({ exclusiveMinimum: 0, maximum: 1, description: "the share of the selected requests that it takes" }),
  ),
  seed: Count(0, "determines which requests make up the share; default 1"),
  outage: Type.Optional(
    literals(["refuse", "hang"], { description: "client connections are refused, or hang, until the rule ends" }),
  ),
  schema_registry: Type.Optional(Type.Boolean({ description: "the outage includes Schema Registry" })),
  expires_in_ms: Type.Optional(
    Type.Integer({ minimum: 1, maximum: FAULT_LIMITS.expiryMsMax, description: "default: five minutes" }),
  ),
});
export type FaultBody = Static<typeof FaultBody>;

export const FaultHit = Type.Object({
  time_ms: Type.Integer({ description: "when the rule took the request, in milliseconds since 1970" }),
  request: Type.String(),
  via: Transport,
  broker: Nullable(Type.Integer()),
  client_id: Nullable(Type.String()),
  topic: Nullable(Type.String()),
  partitions: Nullable(Type.Array(Type.Integer())),
  group: Nullable(Type.String()),
});
export type FaultHit = Static<typeof FaultHit>;

export const Fault = Type.Object({
  id: Type.Integer(),
  /** As it was given, with the defaults that apply. */
  rule: FaultBody,
  description: Type.String({ description: "the rule as a sentence" }),
  state: literals(["active", "exhausted", "expired", "removed"]),
  created_ms: Type.Integer({ description: "in milliseconds since 1970" }),
  expires_ms: Type.Integer({ description: "in milliseconds since 1970" }),
  holds_until_ms: Nullable(Type.Integer({ description: "set while an exhausted rule still delays its last hits" })),
  selected: Type.Integer({ description: "requests that it selected, including those that skip and share let pass" }),
  hits: Type.Integer({ description: "requests that it took" }),
  last_hits: Type.Array(FaultHit, { description: `at most ${FAULT_LIMITS.listedHits}, oldest first` }),
  warnings: Type.Array(Type.String(), { description: "why an active rule may miss requests" }),
});
export type Fault = Static<typeof Fault>;

export const FaultList = Type.Object({ faults: Type.Array(Fault, { description: "oldest first" }) });
export type FaultList = Static<typeof FaultList>;
