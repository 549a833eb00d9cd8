import { expect, test } from "vitest";
import type { Converter } from "../plugin/converter.ts";
import type { Transformation } from "../transforms/open-transforms.ts";
import type { CallPort } from "./call-port.ts";
import { Pipeline } from "./pipeline.ts";
import { RecordEncoder } from "./record-transfer.ts";
import { TaskHealth } from "./task-health.ts";
import type { ErrorPolicy, WorkerCalls } from "./thread-calls.ts";

const plain: Converter = {
  toConnect: (_topic, bytes) => ({ value: bytes }),
  fromConnect: (_topic, { value }) => value as Uint8Array | null,
};

/** Fails asynchronously, like a converter that queries a registry. */
const away = (what: string): Converter => ({
  toConnect: () => Promise.reject(new Error(`no schema for the ${what}`)),
  fromConnect: () => Promise.reject(new Error(`no schema for the ${what}`)),
});

const broken: Converter = {
  toConnect() {
    throw new Error("no value");
  },
  fromConnect() {
    throw new Error("no value");
  },
};

const filter: Transformation = { name: "F", apply: (one) => (one.topic === "filtered" ? null : one) };

/** The pipeline, and the calls that it makes to its worker. */
function open(key: Converter, value: Converter, errors: Partial<ErrorPolicy> = {}, stopping = new AbortController()) {
  const named = (name: string, part: Converter) => ({ name, part });
  const policy = { tolerate: false, retryTimeoutMs: Infinity, retryDelayMaxMs: 1, log: false, ...errors };
  const calls: unknown[][] = [];
  const call = async (name: string, args: readonly unknown[]) => void calls.push([name, ...args]);
  const worker = { call } as unknown as CallPort<WorkerCalls>;
  const converters = { key: named("K", key), value: named("V", value), header: named("H", plain) };
  const thread = { worker, health: new TaskHealth(worker, 1), stopping: stopping.signal, ending: stopping.signal };
  return { pipeline: new Pipeline(converters, [filter], policy, thread), calls };
}

const pipeline = (key: Converter, value: Converter) => open(key, value).pipeline;

const record = { topic: "t", value: { value: null }, sourcePartition: {}, sourceOffset: {} };

test("CN33 an asynchronous failure is attributed to its converter, without an unhandled rejection", async () => {
  await expect(pipeline(away("key"), plain).toLog([record], new RecordEncoder())).rejects.toThrow(
    /the key .*converting its key/,
  );
  await expect(pipeline(away("key"), away("value")).toLog([record], new RecordEncoder())).rejects.toThrow(
    "no schema for the key",
  );
  await expect(pipeline(away("key"), broken).toLog([record], new RecordEncoder())).rejects.toThrow(
    /no value .*converting its value/,
  );
});

/** Fails with a transient error so many times. */
function unreachable(failures: number): Converter {
  const attempt = () => {
    if (failures-- > 0) throw Object.assign(new Error("the registry is unreachable"), { retriable: true });
  };
  return { ...plain, toConnect: async (_topic, bytes) => (attempt(), { value: bytes }) };
}

const raw = { topic: "t", partition: 0, offset: 7, timestampMs: 0, key: null, value: null, headers: [] };

test("CN33 CN44 a transient error is retried under errors.tolerance=all, and shown until recovery", async () => {
  const { pipeline: tolerant, calls } = open(plain, unreachable(3), { tolerate: true });
  const records = await tolerant.toSink([raw], new Map([["t", "id"]]));
  expect(records.map(({ original }) => original)).toEqual([{ topic: "t", partition: 0, offset: 7, topicId: "id" }]);
  expect(calls.filter(([name]) => name !== "count")).toEqual([
    ["connection", "the registry is unreachable"],
    ["connection", null],
  ]);
});

test("CN33 a record is not skipped when retries end with errors.retry.timeout or with the task", async () => {
  const stopped = new AbortController();
  stopped.abort();
  for (const { pipeline: tolerant, calls } of [
    open(plain, unreachable(Infinity), { tolerate: true, retryTimeoutMs: 3 }),
    open(plain, unreachable(Infinity), { tolerate: true }, stopped),
  ]) {
    await expect(tolerant.toSink([raw], new Map())).rejects.toThrow("the registry is unreachable");
    expect(JSON.stringify(calls)).not.toMatch(/deadLetter|skipped/);
  }
});

test("CN33 a fatal error fails the task under errors.tolerance=all", async () => {
  const error = Object.assign(new Error("the schema is incompatible"), { fatal: true });
  const rejecting = { ...plain, fromConnect: () => Promise.reject(error) };
  const { pipeline: tolerant, calls } = open(plain, rejecting, { tolerate: true });
  await expect(tolerant.toLog([record], new RecordEncoder())).rejects.toBe(error);
  expect(JSON.stringify(calls)).not.toMatch(/skipped/);
});

test.each([0, 1, 2, 3, 6])(
  "CN32a converting up to %d records ahead changes no result, count or report",
  async (max) => {
    const odd: Converter = { ...plain, toConnect: (topic, bytes) => (bytes ? broken : plain).toConnect(topic, bytes) };
    const records = [0, 1, 2, 3, 4].map((offset) => ({
      ...raw,
      offset,
      topic: offset % 3 === 1 ? "filtered" : "t",
      value: offset === 2 ? Uint8Array.of(1) : null,
    }));
    const { pipeline: tolerant, calls } = open(plain, odd, { tolerate: true });
    // These are replaced, and never delivered.
    await tolerant.convertAhead(records, new Map(), () => true);
    let asked = 0;
    const ahead = await tolerant.convertAhead(records, new Map(), () => asked++ < max);
    expect([ahead.length, calls]).toEqual([Math.min(max, 2), []]);
    const delivered = await tolerant.toSink(records, new Map(), ahead);
    expect(delivered.map(({ original }) => original.offset)).toEqual([0, 3]);
    expect(calls).toMatchObject([
      ["deadLetter", { offset: 2 }, {}],
      ["count", { skipped: 1 }],
      ["count", { filtered: 2 }],
    ]);
  },
);
