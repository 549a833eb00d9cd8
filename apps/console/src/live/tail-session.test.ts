import { DEFAULT_SERDES } from "@vitrine/api";
import { expect, onTestFinished, test } from "vitest";
import { failure, show } from "../../test/page.ts";
import { ndjson, record, type Subscription, tailRecord, watchSubscriptions } from "../../test/records.ts";
import { recordKey } from "./tail-record.ts";
import { type TailRequest, TailSession } from "./tail-session.ts";

async function open(request: Partial<TailRequest>, search?: unknown) {
  const page = await show(null, { http: { "POST /topics/orders/search": search } });
  const subscriptions = watchSubscriptions();
  const defaults = {
    topic: "orders",
    range: { partition: null },
    from: "earliest",
    previewBytes: 9,
    serdes: DEFAULT_SERDES,
    isMerged: false,
  };
  const session = new TailSession({ ...defaults, ...request });
  onTestFinished(() => session.close());
  const state = async () => {
    await page.run(() => {});
    await page.pass(300);
    return { ...session.state, keys: session.state.records.map(recordKey) };
  };
  return { page, session, subscriptions, state };
}

/** Sends records as the server does, which uses up as much credit. */
function send(subscription: Subscription, p: number, offsets: number[]): void {
  subscription.credit -= offsets.length;
  subscription.listener.records(
    offsets.map((offset) => tailRecord(record(p, offset, null))),
    0,
  );
}
const range = (from: number, count: number) => Array.from({ length: count }, (_, at) => from + at);

test("history waits for the user after each page, and a live tail renews its credit", async () => {
  const { session, subscriptions, state } = await open({});
  const reader = subscriptions[0]!;
  const steps = [
    () => send(reader, 0, range(0, 499)),
    () => send(reader, 0, [499]),
    () => session.more(),
    () => send(reader, 0, range(500, 30)),
    () => reader.listener.caughtUp(),
    () => send(reader, 0, range(530, 7)),
  ];
  reader.listener.opened();
  const seen = [];
  for (const step of steps) {
    step();
    seen.push([(await state()).status, reader.credit]);
  }
  expect(seen).toEqual([
    ["reading", 1],
    ["full", 0],
    ["reading", 500],
    ["reading", 470],
    ["live", 500],
    ["live", 500],
  ]);
});

test("records shown live keep their order, and a truncation removes only the end of its partition", async () => {
  const { session, subscriptions, state } = await open({ from: "-50" });
  const reader = subscriptions[0]!;
  send(reader, 1, [5, 8]);
  send(reader, 0, [6, 9]);
  reader.listener.caughtUp();
  const before = await state();
  send(reader, 2, [7]);
  send(reader, 3, [2]);
  reader.listener.gap({ topic: "orders", partition: 1, from: 9, to: 8, reason: "truncated" } as never);
  expect([before.keys, await state()]).toMatchObject([
    ["1:5", "0:6", "1:8", "0:9"],
    {
      truncatedCount: 1,
      isRecreated: false,
      gaps: [/^Partition 1: .* to offset 8 /].map((text) => expect.stringMatching(text)),
    },
  ]);
  expect((await state()).keys.toSorted()).toEqual(["0:6", "0:9", "1:5", "2:7", "3:2"]);
  expect((await state()).keys.slice(0, 3)).toEqual(["1:5", "0:6", "0:9"]);
  expect(before.records.map((one) => session.wasTruncated(one))).toEqual([false, false, true, false]);
});

test("a partition without a leader gets its own subscription when it returns, from its own start", async () => {
  const { session, subscriptions, state } = await open({ from: "0:10,1:11,2:12" });
  session.setAvailability({ count: 3, leaderless: [1] });
  subscriptions[1]!.listener.opened();
  session.setAvailability({ count: 3, leaderless: [0] });
  expect(subscriptions.map(({ request, isOpen }) => [request.partitions, request.from, isOpen])).toEqual([
    [null, "0:10,1:11,2:12", false],
    [[0, 2], "0:10,2:12", true],
    [[1], "1:11", true],
  ]);
  subscriptions[2]!.listener.opened();
  subscriptions[2]!.listener.caughtUp();
  subscriptions[1]!.listener.current(false);
  expect(await state()).toMatchObject({ status: "reading", isInterrupted: true });
  subscriptions[1]!.listener.caughtUp();
  expect((await state()).status).toBe("live");
});

test("merged history is read page by page, and the subscription continues at the last cursor", async () => {
  const search = (_url: URL, { cursor }: { cursor?: string }) =>
    ndjson(
      cursor === "0:4"
        ? [record(1, 4, null), { search: { state: "done", next: "0:4,1:5", skipped: 0 } }]
        : [record(0, 3, null), { search: { state: "limit", next: "0:4", skipped: 2 } }],
    );
  const { session, subscriptions, state } = await open({ isMerged: true }, search);
  expect(await state()).toMatchObject({
    status: "full",
    keys: ["0:3"],
    gaps: ["2 offsets were skipped because of a corrupt batch."],
  });
  session.more();
  expect([(await state()).keys, subscriptions.map(({ request }) => request.from)]).toEqual([
    ["0:3", "1:4"],
    ["0:4,1:5"],
  ]);
});

test("if the search fails, an open range falls back to a subscription, and one with an end fails", async () => {
  const following = await open({ isMerged: true }, failure(503, "no leader"));
  expect([(await following.state()).gaps.length, following.subscriptions.length]).toEqual([1, 1]);
  const bounded = await open(
    { isMerged: true, range: { partition: null, fromMs: 1, untilMs: 2 } },
    failure(503, "no leader"),
  );
  expect([(await bounded.state()).status, bounded.subscriptions.length]).toEqual(["failed", 0]);
});
