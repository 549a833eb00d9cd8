import { clientKey } from "@vitrine/core";
import { expect, test } from "vitest";
import { CONNECTIONS_MAX, FETCHED_PARTITIONS_MAX, TopicFetchers } from "./topic-fetchers.ts";

test("PB42: a connection's lowest offsets are reported until a minute after it closes", () => {
  const fetchers = new TopicFetchers();
  let isClosed = false;
  fetchers.addFetch("c", 500, () => ({ clientId: "app", host: "/h", isClosed: () => isClosed }));
  for (const offset of [7, 5, 9]) fetchers.addPartition("c", "t", 0, offset, 0);
  const at = (nowMs: number) => fetchers.report(nowMs, () => true).map((one) => [one.starts.get(0), one.isFetching]);
  expect([at(10_000), at(11_000)]).toEqual([[[5, true]], [[5, false]]]);
  isClosed = true;
  expect([at(100_000), at(160_000)]).toEqual([[[5, false]], []]);
});

test("PB42: the partitions are limited, and a deleted topic frees its share", () => {
  const fetchers = new TopicFetchers();
  fetchers.addFetch("c", 0, () => ({ clientId: "app", host: "/h", isClosed: () => false }));
  for (let partition = 0; partition < FETCHED_PARTITIONS_MAX; partition++)
    fetchers.addPartition("c", "old", partition, 0, 0);
  const counts = [1, 2].map(() => {
    fetchers.addPartition("c", "new", 0, 0, 0);
    return fetchers.report(0, (id) => id === "new").length;
  });
  expect(counts).toEqual([0, 1]);
  expect(fetchers.untracked).toBe(1);
  fetchers.report(60_000, () => true);
  expect(fetchers.untracked).toBe(0);
});

test("PB42: the positions of connections beyond the limit are counted", () => {
  const fetchers = new TopicFetchers();
  for (let id = 0; id < CONNECTIONS_MAX + 2; id++) {
    fetchers.addFetch(`c${id}`, 0, () => ({ clientId: "app", host: "/h", isClosed: () => false }));
    fetchers.addPartition(`c${id}`, "t", 0, 0, 0);
  }
  expect([fetchers.report(90_000, () => true).length, fetchers.untracked]).toEqual([CONNECTIONS_MAX, 2]);
});

const CLIENT = { clientId: "app", host: "/h" };

/** A connection that fetches partition 1 of `t` from `start` at `wallMs`, and is closed. */
function addClosed(fetchers: TopicFetchers, id: string, start: number, wallMs: number, client = CLIENT): void {
  fetchers.addFetch(id, 0, () => ({ ...client, isClosed: () => true }));
  fetchers.addPartition(id, "t", 1, start, wallMs);
  fetchers.setLastFetch(id, { atMs: 0, wallMs, sessionId: 0, specs: [] });
}

function groupStart(fetchers: TopicFetchers, runSinceMs: number): number | null {
  const memberships = new Map([[clientKey(CLIENT), [{ ...CLIENT, sinceMs: runSinceMs }]]]);
  return fetchers.groupStart({ topicId: "t", partition: 1, logStart: 0, memberships, runSinceMs, ownerSinceMs: 9_000 });
}

const retireClosed = (fetchers: TopicFetchers) => [0, 60_000].map((nowMs) => fetchers.report(nowMs, () => true));

test("GR2: a group's start outlasts the reports of its connections", () => {
  const fetchers = new TopicFetchers();
  addClosed(fetchers, "before", 2, 100);
  addClosed(fetchers, "first", 5, 300);
  addClosed(fetchers, "second", 8, 500);
  retireClosed(fetchers);
  expect([50, 200, 400, 600].map((sinceMs) => groupStart(fetchers, sinceMs))).toEqual([2, 5, 8, null]);
});

test("GR3: the start is unknown if the run is older than the leadership, or than a forgotten connection", () => {
  const fetchers = new TopicFetchers();
  addClosed(fetchers, "forgotten", 2, 100);
  retireClosed(fetchers);
  for (let id = 1; id < CONNECTIONS_MAX; id++) addClosed(fetchers, `other-${id}`, 0, 200, { ...CLIENT, host: "/x" });
  addClosed(fetchers, "kept", 5, 500);
  retireClosed(fetchers);
  expect([groupStart(fetchers, 50), groupStart(fetchers, 150)]).toEqual([null, 5]);
  fetchers.setLeaderSince("t", 1, 300);
  expect([groupStart(fetchers, 250), groupStart(fetchers, 350)]).toEqual([null, 5]);
});
