import { Offset } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import { describe, expect, test, vi } from "vitest";
import type { RaftDisk } from "../src/index.ts";
import { begin, fetched, fetchRequest, ScriptedNode, voteRequest } from "./scripted-node.ts";

const report = (node: ScriptedNode, fault: RaftDisk["fault"]) =>
  node.step({ type: "disk", disk: { fault, avoidsLeadership: true, confirmMs: 100 } });

describe("a leader with a faulty disk (R51)", () => {
  /** Offset 1 is not durable, and stays so. */
  function faulty(fault: RaftDisk["fault"]) {
    const node = new ScriptedNode().lead();
    node.propose("a");
    report(node, fault);
    return (nowMs: number, replicaId: number, offset = 2, avoidsLeadership = false) => {
      node.nowMs = nowMs;
      node.step({
        type: "request",
        replyTo: null,
        request: fetchRequest({ replicaId, fetchOffset: Offset(offset), lastFetchedEpoch: 1, avoidsLeadership }),
      });
      return node.view.role;
    };
  }
  type Fetch = Parameters<ReturnType<typeof faulty>>;

  test.each<[string, RaftDisk["fault"], Fetch[]]>([
    [
      "a healthy voter has fetched for the confirmation time",
      "full",
      [
        [0, 2, 1],
        [99, 2, 1],
        [100, 2, 1],
      ],
    ],
    [
      "the voter has been healthy without interruption",
      "full",
      [
        [0, 2],
        [50, 2, 2, true],
        [100, 2],
        [200, 2],
      ],
    ],
    [
      "the most advanced voter is healthy",
      "full",
      [
        [0, 2, 2, true],
        [0, 3, 1],
        [100, 2, 2, true],
        [100, 3],
      ],
    ],
    [
      "a majority without it is ahead of its stalled disk",
      "stalled",
      [
        [0, 2],
        [0, 3, 1],
        [100, 2],
        [100, 3],
        [200, 2],
      ],
    ],
    [
      "that majority has fetched recently",
      "stalled",
      [
        [0, 3],
        [0, 2],
        [2_000, 2],
        [2_000, 3],
        [2_100, 2],
      ],
    ],
  ])("resigns only when %s", (_what, fault, fetches) => {
    const fetch = faulty(fault);
    expect(fetches.map((args) => fetch(...args)).indexOf("resigned")).toBe(fetches.length - 1);
  });
});

describe("a follower with a faulty disk (R50, R52)", () => {
  test("fetches anonymously until its writes are durable", () => {
    const node = new ScriptedNode().replicate(1);
    node.respond(2, fetched({ epoch: 1, leaderId: 2, texts: [{ at: 1, epoch: 1, text: "a" }] }));
    expect([node.raft.awaitsDisk, node.raft.nextDeadlineMs()]).toEqual([true, 2_000]);
    report(node, "stalled");
    expect(node.lastSent("fetch")!.request).toMatchObject({ replicaId: -1, fetchOffset: 2, avoidsLeadership: true });
    node.commit();
    node.respond(2, fetched({ epoch: 1, leaderId: 2 }));
    expect(node.lastSent("fetch")!.request).toMatchObject({ replicaId: 1 });
    node.tick(9_000);
    expect(node.view.role).toBe("unattached");
  });

  test.each([
    [199, 2],
    [200, 1],
  ])("with %i uncommitted bytes and a store limit of 100, last fetches offset %i", (uncommittedBytes, fetchOffset) => {
    const node = new ScriptedNode().replicate(1);
    node.respond(2, fetched({ epoch: 1, leaderId: 2, texts: [{ at: 1, epoch: 1, text: "a" }] }));
    const store = node.node.store!;
    const health = { ...store.health, uncommittedBytes, uncommittedBytesMax: 100 };
    vi.spyOn(store, "health", "get").mockReturnValue(health);
    report(node, "stalled");
    expect(node.lastSent("fetch")!.request).toMatchObject({ fetchOffset });
  });

  test.each([
    ["stalled", ["beginQuorumEpoch"], 3],
    ["full", [], 2],
  ] as const)("that is %s sends only %j before a new epoch is durable", (fault, replies, fetchedFrom) => {
    const node = new ScriptedNode().replicate(1);
    report(node, fault);
    node.wire.replies.length = 0;
    for (const request of [begin({ leaderId: 3, epoch: 2 }), voteRequest()])
      node.step({ type: "request", replyTo: null, request });
    expect(node.wire.replies.map(({ response }) => response.type)).toEqual(replies);
    expect(node.lastSent("fetch")!.to).toBe(fetchedFrom);
  });
});

test("unreadable records are fetched again only from a live leader, and a restart remembers the loss (R64)", () => {
  expect(new ScriptedNode().lead().raft.refetchFrom(Offset(0), 0)).toBe(false);
  const node = new ScriptedNode({ voters: [1, 2] }).replicate(3);
  expect([2_000, 0].map((nowMs) => node.raft.refetchFrom(Offset(1), nowMs))).toEqual([false, true]);
  expect(node.sentBy(() => node.tick())).toEqual(["vote 2", "fetch 2"]);
  expect(node.lastSent("vote")!.request).toMatchObject({ preVote: true });
  expect(node.lastSent("fetch")!.request).toMatchObject({ replicaId: -1, fetchOffset: 1 });
  expect(node.sentBy(() => node.respond(2, fetched({ epoch: 1, leaderId: 2 })))).toEqual(["fetch 2"]);
  expect(node.restart().raft.isRecovering).toBe(true);
});

test.each([
  [[1], false],
  [[2, 3], false],
  [[1, 2], true],
])("node 1 with the voters %j recovers after a loss: %s (R60)", (voters, isRecovering) => {
  const node = new ScriptedNode({ voters });
  node.node.crash(0);
  node.node.disk.reportLoss();
  expect(node.restart().raft.isRecovering).toBe(isRecovering);
});

test("a voter with an empty log recovers only if it has partition logs (R60)", () => {
  const node = new ScriptedNode({ voters: [1, 2] });
  expect(node.restart().raft.isRecovering).toBe(false);
  const store = node.node.store!;
  store.create({ ...node.node.log!.descriptor, key: "orders-0" as LogKey });
  store.submitWrites();
  node.commit();
  expect(node.restart().raft.isRecovering).toBe(true);
});

test("a node whose store has failed is silent (R26)", () => {
  const node = new ScriptedNode().replicate(1);
  expect(node.sentBy(() => node.node.step({ type: "storeFailed" }, 9_000))).toEqual([]);
  expect([node.request(fetchRequest()), node.raft.nextDeadlineMs(), node.raft.refetchFrom(Offset(0), 0)]).toEqual([
    undefined,
    null,
    false,
  ]);
});
