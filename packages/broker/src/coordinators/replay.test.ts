import { Offset, randomUuid, seededRandom } from "@vitrine/core";
import { type LogKey, MemoryLogStore } from "@vitrine/storage/log";
import { buildBatch, readBatchMetadata } from "@vitrine/protocol";
import { isBatchError } from "@vitrine/protocol/batch";
import { expect, test } from "vitest";
import type { ColdRead } from "../runtime/runtime.ts";
import { Replay } from "./replay.ts";

test("B41 an unreadable log is retried with a growing backoff, and loads once it is readable", () => {
  const topicId = randomUuid(seededRandom(1));
  const store = new MemoryLogStore(topicId, { tailBytesMax: 0 });
  const key = `${topicId}-0` as LogKey;
  const log = store.create({ key, topicId, partition: 0, topicName: "t", retentionClass: "compact" });
  const bytes = buildBatch([{ key: new Uint8Array(1), value: null, timestampMs: 1 }]);
  const meta = readBatchMetadata(bytes);
  if (isBatchError(meta)) throw new Error(meta.message);
  log.append({ bytes, meta });
  store.submitWrites();
  store.disk.settle();

  const messages: string[] = [];
  let read: ColdRead = { ok: false, error: "CORRUPT_MESSAGE", reason: "the batch is damaged" };
  let loaded: number | null = null;
  const runtime = {
    nowMs: 0,
    logger: (_level: string, message: string) => void messages.push(message),
    enqueue: (run: () => void) => run(),
    readCold: (_log: unknown, _spec: unknown, onRead: (response: ColdRead) => void) => onRead(read),
  };
  const replay = new Replay({
    runtime,
    log,
    endOffset: Offset(1),
    label: "groups",
    onRecord: () => {},
    onMarker: () => {},
    onDone: (recordCount) => (loaded = recordCount),
  });
  replay.begin();
  for (; runtime.nowMs < 600_000; runtime.nowMs += 100) replay.tick(runtime.nowMs);
  expect(messages.length).toBeLessThan(30);
  expect(messages[0]).toMatch(/groups, which are unavailable; retrying in 1 s.*the batch is damaged/);
  read = { ok: true, batches: [{ bytes, meta }] };
  runtime.nowMs += 30_000;
  replay.tick(runtime.nowMs);
  expect(loaded).toBe(1);
});
