import {
  buildBatch,
  buildDeadLetterBatch,
  COMPRESSIONS,
  type DeadLetterBatch,
  type ProduceCheck,
  type ProduceRules,
  validateProduceBatch,
} from "@vitrine/protocol";
import { afterAll, describe, expect, test } from "vitest";
import { CheckThreads } from "./check-threads.ts";
import { checkSchemaIds } from "./registered-schemas.ts";

const NOW_MS = 1_700_000_000_000;
const rules: ProduceRules = {
  maxMessageBytes: 1_000_000,
  nowMs: NOW_MS,
  timestampAfterMaxMs: 3_600_000,
  timestampBeforeMaxMs: Infinity,
  timestampType: "CreateTime",
  compacted: false,
};
const records = Array.from({ length: 500 }, (_, at) => ({
  key: at % 5 ? Buffer.from(`key ${at}`) : null,
  value: Buffer.from(`value ${at} `.repeat(9)),
  timestampMs: NOW_MS + at,
}));

const logger: string[] = [];
const open = () =>
  new CheckThreads({
    allocate: (sizeBytes) => new Uint8Array(new SharedArrayBuffer(sizeBytes)),
    logger: (_level, message) => void logger.push(message),
    checkSchemaIds: ({ topic }, ids) => checkSchemaIds({ unregistered }, { topic, keys: false, values: true }, ids),
  });
/** Schema 7 is the only one. */
const unregistered = <Id>(_subject: string, ids: readonly Id[]) => Promise.resolve(ids.filter((id) => id !== 7));
const threads = open();
afterAll(() => threads.close());

const checked = (batch: Uint8Array, change: Partial<ProduceRules> = {}) =>
  new Promise<ProduceCheck>((resolve) => threads.check(batch, { ...rules, ...change }, resolve));
/** Normalizes the bytes, so that shared and unshared memory compare equal. */
const plain = (check: ProduceCheck) =>
  check.ok ? { ...check, bytes: Buffer.from(check.bytes).toString("hex") } : check;

describe("B60 batch validation threads", () => {
  test.each(COMPRESSIONS)(
    "%s: a thread returns the same result as an inline check, for every set of rules",
    async (compression) => {
      const sent = buildBatch(records, { compression });
      const changes: readonly Partial<ProduceRules>[] = [
        {},
        { compacted: true },
        { timestampType: "LogAppendTime" },
        { compression: { type: "lz4" } },
        { maxMessageBytes: 100 },
      ];
      const responses = await Promise.all(changes.map((change) => checked(sent, change)));
      expect(responses.map(plain)).toEqual(
        changes.map((change) => plain(validateProduceBatch(sent, { ...rules, ...change }))),
      );
    },
  );

  test.each(COMPRESSIONS)(
    "B88 %s: each record without a schema registered for its topic is rejected",
    async (compression) => {
      const schemas = { topic: "orders", keys: false, values: true };
      const values = [[0, 0, 0, 0, 7, 1], null, [0, 0, 0, 0, 8], [1, 2]].map((value) => value && Buffer.from(value));
      const batch = (of: typeof values) =>
        buildBatch(
          of.map((value) => ({ key: null, value, timestampMs: NOW_MS })),
          { compression },
        );
      expect((await checked(batch(values.slice(0, 2)), { schemas })).ok).toBe(true);
      expect(await checked(batch(values.slice(0, 3)), { schemas })).toMatchObject({
        error: "INVALID_RECORD",
        recordErrors: [{ batchIndex: 2, message: expect.stringContaining("schema ID 8") as string }],
      });
      expect(await checked(batch(values), { schemas })).toMatchObject({ recordErrors: [{ batchIndex: 3 }] });
      expect((await checked(batch(values))).ok).toBe(true);
    },
  );

  test("a valid batch in shared memory is returned without a copy", async () => {
    const sent = buildBatch(records, { compression: "zstd" });
    const shared = new Uint8Array(new SharedArrayBuffer(sent.length));
    shared.set(sent);
    const check = await checked(shared);
    expect(check.ok && check.bytes).toBe(shared);
  });

  test("an exception fails only its own batch, and is logged", async () => {
    const sent = buildBatch(records, { compression: "gzip" });
    const invalid = { type: "no codec" } as unknown as NonNullable<ProduceRules["compression"]>;
    const responses = await Promise.all([checked(sent), checked(sent, { compression: invalid }), checked(sent)]);
    expect(responses.map((response) => (response.ok ? "ok" : response.error))).toEqual([
      "ok",
      "UNKNOWN_SERVER_ERROR",
      "ok",
    ]);
    expect(logger).toEqual([expect.stringMatching(/could not be validated and was not written/)]);
  });

  test("B68 no callback runs after close", async () => {
    const sent = buildBatch(records, { compression: "gzip" });
    const closed = open();
    let responses = 0;
    closed.check(sent, rules, () => void (responses += 1));
    await closed.close();
    closed.check(sent, rules, () => void (responses += 1));
    expect(responses).toBe(0);
  });
});

test.each(COMPRESSIONS)("DL4 %s: a thread builds the same dead letters as the calling thread", async (compression) => {
  const source = buildBatch(records, { compression });
  const letters = [3, 499, 500].map((offset) => ({ offset, deliveryCount: 2, reason: "failed" }));
  const fields = { groupId: "g", topic: "t", partition: 0, timestampMs: NOW_MS, batchBytesMax: 1_000_000 };
  const spec = { ...fields, letters, omission: "removed" } as const;
  const built = await new Promise<DeadLetterBatch | null>((resolve) => threads.buildDeadLetters(source, spec, resolve));
  expect(built?.count).toBe(3);
  expect(Buffer.from(built!.bytes)).toEqual(Buffer.from(buildDeadLetterBatch(source, spec).bytes));
});
