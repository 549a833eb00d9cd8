import { EventEmitter } from "node:events";
import { PassThrough } from "node:stream";
import type { Client } from "pg";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { changeOf, relationOf } from "../../../test/cdc-samples.ts";
import { RetriableError } from "../../retriable-error.ts";
import { type RowChange, UNCHANGED } from "./pgoutput.ts";
import { ReplicationStream } from "./replication-stream.ts";

/** Messages as in PostgreSQL's "Logical Replication Message Formats". A number has 32 bits, and a bigint 64. */
type Part = string | number | bigint | Buffer;
const int = (value: number | bigint, digits: number) => Buffer.from(value.toString(16).padStart(digits, "0"), "hex");
const bytes = (...parts: readonly Part[]) =>
  Buffer.concat(
    parts.map((one) =>
      typeof one === "number" ? int(one >>> 0, 8) : typeof one === "bigint" ? int(one, 16) : Buffer.from(one),
    ),
  );
const tuple = (...values: readonly (string | null | typeof UNCHANGED)[]) =>
  bytes(
    int(values.length, 4),
    ...values.flatMap((one) => (one === null ? "n" : one === UNCHANGED ? "u" : ["t", Buffer.byteLength(one), one])),
  );
const described = (oid: number) => bytes("R", oid, "public\0t\0d", int(2, 4), "\x01id\0", 25, -1, "\0note\0", 25, -1);
const [BEGIN, COMMIT] = [bytes("B", 32n, 5n, 7), bytes("C\0", 32n, 40n, 5n)];
const insert = (note = "é") => bytes("I", 100, "N", tuple("1", note));
const EPOCH_MS = Date.UTC(2000, 0);
const NEVER = new AbortController().signal;

beforeEach(() => void vi.useFakeTimers({ now: EPOCH_MS }));
afterEach(() => void vi.useRealTimers());

/** A scripted server, because a real one cannot be made silent or malformed. */
function connect() {
  const [sent, silences, ending] = [[] as Buffer[], [] as boolean[], Promise.withResolvers<void>()];
  const socket = new PassThrough();
  const connection = Object.assign(new EventEmitter(), {
    stream: socket,
    sendCopyFromChunk: (chunk: Buffer) => sent.push(chunk),
  });
  const client = { connection, query: () => ending.promise } as unknown as Client;
  const opening = ReplicationStream.open(client, {
    slot: "s",
    publication: "p",
    from: 0n,
    onSilence: (one) => void silences.push(one),
  });
  return { sent, silences, ending, socket, connection, opening };
}

async function open() {
  const { connection, opening, ...rest } = connect();
  connection.emit("replicationStart");
  const stream = await opening;
  const send = (...messages: readonly Buffer[]) => {
    for (const message of messages) connection.emit("copyData", { chunk: bytes("w", 24n, 0n, 0n, message) });
  };
  const keepalive = (lsn: bigint, reply = 0) =>
    connection.emit("copyData", { chunk: bytes("k", lsn, 0n, int(reply, 2)) });
  return { ...rest, stream, send, keepalive, read: (max = Infinity) => stream.read(max, NEVER, 60_000) };
}

test("changes are decoded with their table and transaction", async () => {
  const { send, read } = await open();
  send(BEGIN, bytes("Y"), described(100), insert(), bytes("U", 100, "N", tuple(null, UNCHANGED)));
  send(bytes("U", 100, "K", tuple("1", null), "N", tuple("2", UNCHANGED)));
  send(bytes("U", 100, "O", tuple("1", "large"), "N", tuple("2", UNCHANGED)));
  send(described(101), bytes("D", 100, "O", tuple("2", null)), insert(), described(101), bytes("T", 2, "\0", 100, 101));
  const other = { ...relationOf(), oid: 101 };
  const changes: Partial<RowChange>[] = [
    { after: ["1", "é"] },
    { op: "u", after: [null, UNCHANGED] },
    { op: "u", before: ["1", undefined], after: ["2", UNCHANGED] },
    { op: "u", before: ["1", "large"], after: ["2", "large"] },
    { op: "d", before: ["2", null], partition: other },
    { after: ["1", "é"] },
    { op: "t" },
    { op: "t", relation: other },
  ];
  const commitTimeUs = EPOCH_MS * 1000 + 5;
  expect(await read()).toEqual(changes.map((one, at) => changeOf({ ...one, change: at + 1 }, { commitTimeUs })));
  send(COMMIT, BEGIN, bytes("O", 3n, "east\0"), insert());
  const transaction = { commitTimeUs, previousLsn: 40n, origin: { name: "east", lsn: 3n } };
  expect(await read()).toEqual([{ op: "progress", lsn: 40n }, changeOf(changes[0], transaction)]);
});

test("a keepalive is progress only between transactions, and only the furthest is queued", async () => {
  const { send, keepalive, read } = await open();
  const reading = read();
  send(BEGIN, described(100));
  keepalive(30n);
  await vi.advanceTimersByTimeAsync(100);
  send(insert(), insert(), COMMIT);
  for (const lsn of [50n, 45n]) keepalive(lsn);
  expect(await reading).toMatchObject([{ op: "c" }, { op: "c" }, { op: "progress", lsn: 50n }]);
});

test("a read ends without items at its deadline or signal", async () => {
  const { stream } = await open();
  const reading = stream.read(1, NEVER, 100).then((items) => [items, Date.now() - EPOCH_MS]);
  await vi.advanceTimersByTimeAsync(200);
  expect([await reading, await stream.read(1, AbortSignal.abort(), 100)]).toEqual([[[], 100], []]);
});

test.each([
  [2_000, 100],
  [16, 1024 * 1024],
])("the socket pauses at %i changes of %i bytes, until all are read", async (count, sizeBytes) => {
  const { send, read, socket } = await open();
  const message = insert("x".repeat(sizeBytes - 25 - insert("").length));
  send(BEGIN, described(100), message);
  await read();
  for (let queued = 1; queued < count; queued++) send(message);
  expect(socket.isPaused()).toBe(false);
  send(message);
  expect([(await read(count - 1)).length, socket.isPaused()]).toEqual([count - 1, true]);
  expect([(await read()).length, socket.isPaused()]).toEqual([1, false]);
});

test("a status reports as flushed only what was confirmed (IO52)", async () => {
  const { stream, keepalive, sent } = await open();
  keepalive(50n);
  for (const lsn of [20n, 20n, 10n]) stream.confirm(lsn);
  keepalive(45n, 1);
  vi.advanceTimersByTime(10_000);
  expect(sent).toEqual([
    bytes("r", 50n, 20n, 20n, 0n, "\0"),
    bytes("r", 50n, 0n, 0n, 0n, "\0"),
    bytes("r", 50n, 20n, 20n, 10_000_000n, "\x01"),
  ]);
});

test("the server is silent after three unanswered pings, unless the socket is paused", async () => {
  const { keepalive, silences, socket, sent } = await open();
  socket.pause();
  vi.advanceTimersByTime(50_000);
  expect(sent.map((status) => status.at(-1))).toEqual([0, 0, 0, 0, 0]);
  socket.resume();
  for (const [silentMs, expected] of [
    [30_000, []],
    [40_000, [true, false]],
    [90_000, [true, false]],
  ] as const) {
    vi.advanceTimersByTime(silentMs);
    keepalive(1n);
    expect(silences.splice(0)).toEqual(expected);
  }
});

test.each([
  ['"Z"', bytes("Z")],
  ["999", bytes("I", 999)],
])("the unknown message or table %s ends the stream after the earlier changes", async (value, message) => {
  const { stream, send, read, ending, sent, silences } = await open();
  send(BEGIN, described(100), insert(), message, insert());
  ending.resolve();
  stream.confirm(1n);
  await vi.advanceTimersByTimeAsync(60_000);
  expect([(await read()).length, sent, silences]).toEqual([1, [], []]);
  await expect(read()).rejects.toThrow(value);
});

test("the end of the replication wakes the reader with a retriable error", async () => {
  const { read, ending } = await open();
  ending.resolve();
  await expect(read()).rejects.toBeInstanceOf(RetriableError);
});

test("nothing is sent before the server streams, and its refusal is thrown", async () => {
  const { opening, ending, sent } = connect();
  vi.advanceTimersByTime(10_000);
  ending.reject(new Error("in use"));
  await expect(opening).rejects.toThrow("in use");
  expect(sent).toEqual([]);
});
