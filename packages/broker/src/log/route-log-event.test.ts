import { type LogEvent, METADATA_LOG } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { routeLogEvent } from "./route-log-event.ts";

const RESULTS = ["read", "read-failed", "found", "kept", "key-found", "surveyed", "cleaned", "clean-failed"];

test.each<[object, string[]]>([
  [{ type: "committed" }, ["quorum", "partitions", "writeStages"]],
  [{ type: "failed" }, ["quorum", "fatal"]],
  [{ type: "damaged", key: METADATA_LOG }, ["metadataRepair"]],
  [{ type: "damaged", key: "other" }, ["repairs"]],
  [{ type: "read", id: 2 }, ["quorum"]],
  ...RESULTS.map((type): [object, string[]] => [{ type, id: 1 }, ["reads"]]),
])("%j reaches %j (T4)", (event, expected) => {
  const reached: string[] = [];
  const receivers = {
    quorum: { onLogEvent: () => reached.push("quorum") },
    partitions: { onCommitted: () => reached.push("partitions") },
    writeStages: { committed: () => reached.push("writeStages") },
    repairs: { onDamaged: () => reached.push("repairs") },
    metadataRepair: { onDamaged: () => reached.push("metadataRepair") },
    reads: { deliver: ({ id }: { id: number }) => id === 1 && reached.push("reads") > 0 },
    onFatal: () => reached.push("fatal"),
  };
  routeLogEvent(event as LogEvent, receivers as unknown as Parameters<typeof routeLogEvent>[1]);
  expect(reached).toEqual(expected);
});
