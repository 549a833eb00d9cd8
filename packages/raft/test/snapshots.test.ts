import { Offset } from "@vitrine/core";
import { describe, expect, test } from "vitest";
import type { FetchSnapshotRequest, FetchSnapshotResponse } from "../src/index.ts";
import { fetched, fetchRequest, ScriptedNode } from "./scripted-node.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const id = (endOffset = 4, epoch = 1) => ({ endOffset: Offset(endOffset), epoch });

describe("a leader with a snapshot at offset 4, and records from offset 3", () => {
  function leader() {
    const node = new ScriptedNode({ limits: { snapshotChunkBytes: 3, recordsRetainedBelowSnapshot: 1 } }).lead();
    for (const text of "abcd") node.propose(text);
    node.request(fetchRequest({ fetchOffset: Offset(5), lastFetchedEpoch: 1 }));
    node.node.snapshot(4, "state");
    return node;
  }
  const request: FetchSnapshotRequest = {
    type: "fetchSnapshot",
    clusterId: "test",
    replicaId: 3,
    currentLeaderEpoch: 1,
    snapshotId: id(),
    position: 0,
    maxBytes: 100,
  };

  test.each<[Partial<FetchSnapshotRequest>, string, string]>([
    [{}, "NONE", "sta"],
    [{ position: 1, maxBytes: 2 }, "NONE", "ta"],
    [{ maxBytes: 0 }, "NONE", "s"],
    [{ position: 5 }, "NONE", ""],
    [{ position: 6 }, "POSITION_OUT_OF_RANGE", ""],
    [{ position: -1 }, "POSITION_OUT_OF_RANGE", ""],
    [{ snapshotId: id(3) }, "SNAPSHOT_NOT_FOUND", ""],
    [{ snapshotId: id(4, 0) }, "SNAPSHOT_NOT_FOUND", ""],
    [{ currentLeaderEpoch: 0 }, "FENCED_LEADER_EPOCH", ""],
    [{ currentLeaderEpoch: -1, clusterId: null }, "NONE", "sta"],
  ])("responds to %j with %s", (fields, error, text) => {
    expect(leader().request({ ...request, ...fields })).toMatchObject({
      error,
      bytes: bytes(text),
      sizeBytes: error === "NONE" ? 5 : 0,
    });
  });

  test.each([request, fetchRequest()])("counts a $type of another replica as contact, but not as progress", (sent) => {
    const node = leader();
    node.tick(7);
    for (const replicaId of [-1, 0, 1, 3]) node.request({ ...sent, replicaId });
    const contact = { lastFetchMs: 7, logEndOffset: -1, lastCaughtUpMs: -1 };
    expect(node.raft.replicaStates(7).slice(2)).toMatchObject([
      { nodeId: 3, ...contact },
      { nodeId: 0, ...contact },
    ]);
  });

  test.each([
    [2, 1, id()],
    [3, 1, null],
    [4, 1, null],
    [4, 0, id()],
  ])("sends a replica at offset %i of epoch %i to the snapshot %j", (offset, lastFetchedEpoch, snapshotId) => {
    expect(leader().request(fetchRequest({ fetchOffset: Offset(offset), lastFetchedEpoch }))).toMatchObject({
      snapshotId,
      divergingEpoch: null,
      logStartOffset: 3,
    });
  });

  test("takes no snapshot of uncommitted records", () => {
    expect(() => leader().raft.snapshotTaken(id(6))).toThrow("committed");
  });
});

describe("a follower that downloads a snapshot", () => {
  type Chunk = Partial<FetchSnapshotResponse>;
  const REST = { position: 3, bytes: bytes("te") };
  function download(chunks: Chunk[], committed = 1) {
    const node = new ScriptedNode({ limits: { snapshotMaxBytes: 5 } }).replicate(committed);
    node.respond(2, { ...fetched({ epoch: 1, leaderId: 2, highWatermark: 9 }), snapshotId: id() });
    node.tick(100);
    for (const chunk of chunks)
      node.respond(2, {
        type: "fetchSnapshot",
        error: "NONE",
        leaderEpoch: 1,
        leaderId: 2,
        snapshotId: id(),
        sizeBytes: 5,
        position: 0,
        bytes: bytes("sta"),
        ...chunk,
      });
    return node;
  }

  test.each([1, 4])("replaces %i records with it, and fetches from its end once it is durable", (committed) => {
    const node = download([{}, REST], committed);
    expect(node.node.store!.latestSnapshot()).toEqual({ ...id(), bytes: bytes("state") });
    expect(node.wire.effects.slice(-2)).toEqual([
      { type: "snapshotInstalled", ...id() },
      { type: "highWatermarkAdvanced", offset: 4 },
    ]);
    expect(node.sentBy(() => node.commit())).toEqual(["fetch 2"]);
    expect(node.lastSent("fetch")!.request).toMatchObject({ fetchOffset: 4, lastFetchedEpoch: 1, highWatermark: 4 });
  });

  test("counts a chunk as contact, and resumes after a failed request", () => {
    const node = download([{}]);
    expect(node.raft.nextDeadlineMs()).toBe(2_100);
    expect(node.sentBy(() => node.tick())).toEqual([]);
    node.fail(2, "fetchSnapshot");
    expect(node.sentBy(() => node.tick(20))).toEqual(["fetchSnapshot 2"]);
    expect(node.lastSent("fetchSnapshot")!.request).toMatchObject({ position: 3, replicaId: 1 });
  });

  test.each<[string, Chunk[], number]>([
    ["an error", [{ error: "SNAPSHOT_NOT_FOUND" }], 1],
    ["an old leader epoch", [{ leaderEpoch: 0 }], 1],
    ["another end offset", [{ snapshotId: id(5) }], 1],
    ["another epoch", [{ snapshotId: id(4, 0) }], 1],
    ["a gap", [{ position: 1 }], 1],
    ["a changed size", [{ sizeBytes: 4 }, REST], 1],
    ["a size above the limit", [{ sizeBytes: 6 }], 1],
    ["too many bytes", [{}, { position: 3 }], 1],
    ["an empty chunk", [{ bytes: bytes("") }], 1],
    ["damaged content", [{ bytes: Uint8Array.of(0xff, 0, 0) }, REST], 1],
    ["a snapshot below its high watermark", [{}, REST], 5],
  ])("backs off and starts over after %s", (_what, chunks, committed) => {
    const node = download(chunks, committed);
    expect([node.node.store!.latestSnapshot(), node.raft.nextDeadlineMs()]).toEqual([null, 120]);
    expect(node.sentBy(() => node.tick(20))).toEqual(["fetch 2"]);
  });

  test("follows the new leader that a chunk names", () => {
    expect(download([{ leaderEpoch: 2, leaderId: 3 }]).view).toMatchObject({ epoch: 2, leaderId: 3 });
  });
});

test("by default, records and snapshots are requested 1 MiB at a time", () => {
  const node = new ScriptedNode().follow();
  node.respond(2, { ...fetched({ epoch: 1, leaderId: 2 }), snapshotId: id() });
  for (const type of ["fetch", "fetchSnapshot"] as const)
    expect(node.lastSent(type)!.request).toMatchObject({ maxBytes: 2 ** 20 });
});
