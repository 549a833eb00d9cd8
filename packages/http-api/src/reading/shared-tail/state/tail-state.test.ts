import { expect, test, vi } from "vitest";
import { logRecord, offsetsOf, positionsAt, repeated } from "../../../../test/log-records.ts";
import { EVENT_BYTES } from "./partition-buffer.ts";
import { SharedRecord } from "./shared-record.ts";
import { type CursorOptions, TailState } from "./tail-state.ts";

const KEY_A = { keys: { keys: ["a"], prefixes: ["a"] } };
const only = (...partitions: number[]) => ({ partitions: new Set(partitions) });

/** Two empty partitions. */
function start() {
  const onDemand = vi.fn<() => void>();
  const state = new TailState(onDemand);
  const write = (
    partition: number,
    keys: (string | null)[],
    { lag = 0, sizeBytes = 10, skip = 0, markers = 0 } = {},
  ) => {
    const from = state.buffers.get(partition)!.head.offset + skip;
    const records = keys.map((key, at) =>
      Object.assign(new SharedRecord(logRecord({ key, offset: from + at })), { sizeBytes }),
    );
    const offset = from + keys.length + markers;
    state.append(
      partition,
      records,
      { offset, epoch: 0 },
      { logStart: 0, end: offset + lag, highWatermark: offset + lag },
    );
  };
  for (const partition of [0, 1]) {
    state.addPartition(partition, 0);
    write(partition, []);
  }
  /** A cursor from offset 0, which has taken what there is. */
  const attach = ({ partitions = null, keys = null }: Partial<CursorOptions> = {}) => {
    const onReady = vi.fn<() => void>();
    const positions = new Map([...positionsAt(0, 0)].filter(([at]) => partitions?.has(at) !== false));
    const cursor = state.attach({ partitions, keys, onReady }, positions)!;
    /** Takes all events. Records appear as partition:offsets>next. */
    const read = () => {
      const events: string[] = [];
      for (let event = state.take(cursor); event !== null; event = state.take(cursor))
        events.push(
          event.type === "records"
            ? `${event.partition}:${offsetsOf(event.records).join()}>${event.next.offset}`
            : event.type,
        );
      return events;
    };
    const wakes = () => onReady.mock.calls.length;
    return { cursor, read, wakes, first: read(), offsets: () => offsetsOf(state.positionsOf(cursor)) };
  };
  return { state, write, attach, onDemand };
}

test("records wake only the readers of their partition and key, once, and the others advance (TL9)", () => {
  const { write, attach } = start();
  const readers = [attach(), attach(only(1)), attach(KEY_A), attach({ ...KEY_A, ...only(1) })];
  write(1, [], { markers: 1 });
  expect(readers[0]!.wakes()).toBe(0);
  write(0, ["b", "a", null]);
  write(1, ["b"]);
  write(0, [null, "a", "b"], { skip: -1 });
  expect(readers.map(({ wakes }) => wakes())).toEqual([1, 1, 1, 0]);
  expect(readers.map(({ offsets }) => offsets().join())).toEqual(["0,1", "1", "1,2", "2"]);
  expect(readers.map(({ read }) => read().join(" "))).toEqual([
    "0:0,1,2,3,4>5 1:1>2 caught-up",
    "1:1>2 caught-up",
    "0:1,3>5 caught-up",
    "",
  ]);
  expect(attach(KEY_A).first).toEqual(["0:1,3>5", "caught-up"]);
});

test.each([{}, KEY_A])("with %j, partitions take turns in events of limited size", (options) => {
  const { write, attach } = start();
  const { read } = attach(options);
  for (const partition of [0, 1]) write(partition, ["a", "a", "a"], { sizeBytes: EVENT_BYTES / 2 });
  expect(read()).toEqual(["0:0,1>2", "1:0,1>2", "0:2>3", "1:2>3", "caught-up"]);
});

test("a cursor remembers 256 matches, and scans the buffer for more", () => {
  const { write, attach, state } = start();
  const { cursor } = attach({ keys: { keys: ["a"], prefixes: [] } });
  write(0, repeated(256, "a"));
  expect(cursor.unread.get(0)!.matches).toHaveLength(256);
  write(0, ["a", "b", "a"]);
  expect(cursor.unread.get(0)!.matches).toBeNull();
  expect(state.take(cursor)).toHaveProperty("records.length", 258);
});

test("caught-up waits until the reader's own partitions have reached the end of the log", () => {
  const { write, attach, state } = start();
  for (const partition of [0, 1]) write(partition, [], { lag: 1 });
  const readers = [attach(), attach(only(0)), attach()];
  state.detach(readers[2]!.cursor);
  const news = () => readers.map(({ wakes, read }) => [wakes(), ...read()].join(" "));
  expect(news()).toEqual(["0", "0", "0"]);
  write(0, [], { markers: 1 });
  expect(news()).toEqual(["0", "1 caught-up", "0"]);
  write(1, [], { markers: 1 });
  expect(news()).toEqual(["1 caught-up", "1", "0"]);
});

test("bytes count as unread while no cursor is caught up (TL7)", () => {
  const { write, attach, state, onDemand } = start();
  const [fast, slow, idle] = [attach(), attach(), attach(only())];
  onDemand.mockClear();
  write(0, ["b"]);
  expect(state).toMatchObject({ unreadBytes: 0, hasIdleCursor: true, wasRead: false });
  state.detach(idle.cursor);
  state.detach(idle.cursor);
  for (const partition of [0, 1]) write(partition, ["b"]);
  state.take(fast.cursor);
  expect(state).toMatchObject({ unreadBytes: 20, hasIdleCursor: false, wasRead: true });
  fast.read();
  expect(state).toMatchObject({ unreadBytes: 0, hasIdleCursor: true });
  slow.read();
  expect(onDemand).toHaveBeenCalledOnce();
});

test("a cursor whose records were evicted is detached at its positions, and closing detaches all (TL6 TL8)", () => {
  const { write, attach, state } = start();
  const [evicted, keyed, idle] = [attach(), attach(KEY_A), attach(only(1))];
  write(0, ["b"]);
  state.take(evicted.cursor);
  write(0, ["b", "a"]);
  state.buffers.get(0)!.dropBefore(2);
  expect([evicted.read(), state.hasIdleCursor, keyed.read()]).toEqual([[], true, ["0:2>3", "caught-up"]]);
  expect([state.cursorCount, ...state.buffers.values().map(({ readers }) => readers)]).toEqual([2, 1, 2]);
  state.detach(keyed.cursor);
  write(0, ["a"]);
  state.close();
  expect([evicted, keyed, idle].map(({ offsets, wakes }) => `${offsets().join()} ${wakes()}`)).toEqual([
    "1,0 2",
    "3,0 1",
    "0 1",
  ]);
  expect([evicted.read(), state.cursorCount, state.buffers.size]).toEqual([[], 0, 0]);
});

test("readers with keys take turns in getting their progress, if they have any (TL10)", () => {
  const { write, attach, state } = start();
  const readers = [attach(KEY_A), attach({ ...KEY_A, ...only(1) }), attach({ ...KEY_A, ...only(1, 0) })];
  const report = (count: number) => {
    state.reportProgress(count);
    return readers.map(({ read }) => read()[0] ?? "");
  };
  write(0, ["b"]);
  expect([report(2), report(1)]).toEqual([
    ["0:>1", "", ""],
    ["", "", "0:>1"],
  ]);
  write(0, []);
  expect([report(3), readers.map(({ wakes }) => wakes())]).toEqual([
    ["", "", ""],
    [1, 0, 1],
  ]);
});

test("caught-up readers of all partitions share their positions, which follow the partitions", () => {
  const { attach, state } = start();
  const [whole, listed, one] = [attach(), attach(only(0, 1)), attach(only(1))];
  expect(state.positionsOf(whole.cursor)).toBe(state.positionsOf(listed.cursor));
  expect([one.offsets(), whole.offsets()]).toEqual([[0], [0, 0]]);
  const attachThird = () => state.attach(whole.cursor, positionsAt(0, 0, 5));
  expect(attachThird()).toBeNull();
  state.addPartition(2, 5);
  expect([attachThird(), whole.offsets()]).toEqual([null, [0, 0, 5]]);
  state.removePartition(2);
  expect(whole.offsets()).toEqual([0, 0]);
});

test("a head learns its epoch once, from a position at or after it", () => {
  const { state } = start();
  state.addPartition(2, 5);
  const buffer = state.buffers.get(2)!;
  const learn = (offset: number, epoch: number) => state.learnEpoch(buffer, { offset, epoch });
  expect([learn(4, 0), learn(5, -1), learn(5, 0), learn(5, 1)]).toEqual([false, false, true, false]);
  expect(buffer.head).toEqual({ offset: 5, epoch: 0 });
});
