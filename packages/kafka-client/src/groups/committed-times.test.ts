import { expect, test } from "vitest";
import { buildBatch, buildControlBatch } from "@vitrine/protocol";
import { MemoryEngine } from "../../../http-api/test/memory-engine.ts";
import { CommittedTimes } from "./committed-times.ts";

const record = (timestampMs = 1_000) => buildBatch([{ key: null, value: Buffer.from("x"), timestampMs }]);
const marker = () => buildControlBatch([{ type: "COMMIT", coordinatorEpoch: 0 }], 1_000);

test("groups at different offsets of one partition each get the timestamp of their own record", async () => {
  const engine = new MemoryEngine();
  engine.create("orders", 2);
  for (const timestamp of [1_000, 2_000, 3_000])
    for (const partition of [0, 1]) engine.store("orders", record(timestamp), partition);
  const at = (partition: number, offset: number) => ({ topic: "orders", partition, offset });
  const queries = [at(0, 0), at(0, 2), at(1, 1), at(0, 1)];
  const times = new CommittedTimes(engine);
  await times.read(queries);
  expect(queries.map((query) => times.known(query))).toEqual([1_000, 3_000, 2_000, 2_000]);
});

test("for every log of six records and markers, as it grows, lag is 0 exactly when no record follows the offset", async () => {
  for (let pattern = 0; pattern < 64; pattern++) {
    const engine = new MemoryEngine();
    engine.create("orders");
    const times = new CommittedTimes(engine);
    const at = { topic: "orders", partition: 0 };
    let lastRecord = -1;
    for (let end = 1; end <= 6; end++) {
      const isRecord = (pattern & (1 << (end - 1))) !== 0;
      const stored = engine.store("orders", isRecord ? record() : marker());
      if (isRecord) lastRecord = stored;
      const offsets = Array.from({ length: end }, (_, offset) => offset);
      await times.read(offsets.map((offset) => ({ ...at, offset })));
      expect([pattern, offsets.map((offset) => times.lagOf(at, offset, { logStart: 0, end }))]).toEqual([
        pattern,
        offsets.map((offset) => (offset > lastRecord ? 0 : end - offset)),
      ]);
    }
  }
});
