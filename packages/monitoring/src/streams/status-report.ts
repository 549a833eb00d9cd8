/** Parses the status reports of `vitrine/streams` (version 1). Any client that may write the topic can forge them. */
import { literals, Nullable, PartitionSchema } from "@vitrine/api";
import Type from "typebox";
import type { Static, TSchema } from "typebox";
import { Compile } from "typebox/compile";

const REPORT_BYTES_MAX = 512 << 10;

const Count = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER });
const Name = Type.String({ minLength: 1, maxLength: 255 });
const Topic = Type.String({ pattern: "^[\\w.-]{1,249}$" });
const list = <Item extends TSchema>(item: Item, maxItems = 5_000) => Type.Array(item, { maxItems });

const Node = Type.Object({
  name: Name,
  label: Name,
  kind: literals(["source", "processor", "sink"]),
  children: list(Name),
  topics: list(Topic),
  stores: list(Name),
});

const Drop = Type.Object({
  reason: Name,
  count: Count,
  last: Nullable(Type.Object({ topic: Topic, partition: PartitionSchema, offset: Count })),
});

const Task = Type.Object({
  id: Name,
  subtopology: Count,
  state: literals(["active", "restoring", "standby", "global"]),
  restore: Nullable(Type.Object({ restored: Count, remaining: Count })),
  inputs: list(
    Type.Object({ topic: Topic, partition: PartitionSchema, position: Nullable(Count), lag: Nullable(Count) }),
  ),
  streamTimeMs: Nullable(Count),
  stateBytes: Count,
});

const StatusReport = Type.Object({
  version: Type.Literal(1),
  instanceId: Name,
  runId: Name,
  host: Type.String({ maxLength: 255 }),
  pid: Count,
  state: Name,
  processingGuarantee: Name,
  lastError: Nullable(Type.String({ maxLength: 1_000 })),
  misplacedKeys: Type.Optional(list(Type.String({ maxLength: 1_000 }))),
  uptimeMs: Count,
  statusIntervalMs: Type.Number({ minimum: 0 }),
  subtopologies: list(Type.Object({ id: Count, isGlobal: Type.Boolean(), nodes: list(Node) })),
  repartitionTopics: list(Topic),
  operators: list(Type.Object({ name: Name, processed: Count, forwarded: Count, dropped: list(Drop, 32) })),
  tasks: list(Task),
  taskCounts: Type.Object({ active: Count, restoring: Count, standby: Count, global: Count }),
  stateBytes: Count,
  lags: list(Type.Object({ topic: Topic, lag: Nullable(Count) })),
});
export type StatusReport = Static<typeof StatusReport>;

const decoder = new TextDecoder();
let validator: ReturnType<typeof Compile<typeof StatusReport>> | undefined;

/** Null for anything but a valid report. */
export function parseReport(bytes: Uint8Array | null): StatusReport | null {
  if (bytes === null || bytes.length > REPORT_BYTES_MAX) return null;
  let report: unknown;
  try {
    report = JSON.parse(decoder.decode(bytes));
  } catch {
    return null;
  }
  validator ??= Compile(StatusReport);
  if (!validator.Check(report)) return null;
  const names = report.subtopologies.flatMap(({ nodes }) => nodes.map(({ name }) => name));
  const ids = report.subtopologies.map(({ id }) => id);
  return new Set(names).size === names.length && new Set(ids).size === ids.length ? report : null;
}
