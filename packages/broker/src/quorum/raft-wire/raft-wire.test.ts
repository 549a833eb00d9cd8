/** Raft's messages survive Kafka's encoding. All numbers differ, so that no field passes for another. */
import { Offset, randomUuid, seededRandom } from "@vitrine/core";
import * as protocol from "@vitrine/protocol";
import type { RaftRequest, RaftResponse } from "@vitrine/raft";
import { expect, test } from "vitest";
import { raftRequestFromWire, raftRequestToWire } from "./requests.ts";
import { raftResponseFromWire, raftResponseToWire } from "./responses.ts";

const random = seededRandom(1);
const [ownDirectory, otherDirectory] = [randomUuid(random), randomUuid(random)];
const snapshotId = { endOffset: Offset(21), epoch: 22 };
const leader = { leaderId: 2, leaderEpoch: 7 };
const voter = { clusterId: "cluster", voterId: 3, voterDirectoryId: otherDirectory };
const replica = { clusterId: "cluster", replicaId: 4, currentLeaderEpoch: 7, maxBytes: 1_000 };
const fetch = {
  type: "fetch",
  ...replica,
  replicaDirectoryId: ownDirectory,
  fetchOffset: Offset(30),
  lastFetchedEpoch: 6,
  maxWaitMs: 500,
} as const;
const { batches } = protocol.splitBatches(
  Buffer.concat(
    [8, 9].map((baseOffset) => protocol.buildBatch([{ key: null, value: null, timestampMs: 1 }], { baseOffset })),
  ),
);
const fetched = { type: "fetch", ...leader, highWatermark: 29, logStartOffset: 5 } as const;

const EXCHANGES: readonly [RaftRequest, RaftResponse][] = [
  [
    {
      type: "vote",
      ...voter,
      preVote: true,
      candidateEpoch: 8,
      candidateId: 1,
      candidateDirectoryId: ownDirectory,
      lastEpoch: 6,
      lastOffset: Offset(40),
    },
    { type: "vote", error: "NONE", ...leader, voteGranted: true, isEndorsed: true },
  ],
  [
    { type: "beginQuorumEpoch", ...voter, ...leader },
    { type: "beginQuorumEpoch", error: "FENCED_LEADER_EPOCH", leaderId: 5, leaderEpoch: 9 },
  ],
  [
    { type: "endQuorumEpoch", clusterId: "cluster", ...leader, preferredSuccessors: [3, 1] },
    { type: "endQuorumEpoch", error: "NONE", leaderId: 5, leaderEpoch: 9 },
  ],
  [
    { ...fetch, highWatermark: 28, avoidsLeadership: true },
    { ...fetched, error: "NONE", batches, divergingEpoch: null, snapshotId: null },
  ],
  [
    { ...fetch, highWatermark: null },
    { ...fetched, error: "NONE", batches: [], divergingEpoch: { epoch: 0, endOffset: Offset(12) }, snapshotId },
  ],
  [
    { type: "fetchSnapshot", ...replica, snapshotId, position: 100 },
    {
      type: "fetchSnapshot",
      error: "NONE",
      ...leader,
      snapshotId,
      sizeBytes: 900,
      position: 100,
      bytes: Uint8Array.of(1, 2),
    },
  ],
];

/** Buffers and plain byte arrays count as equal. */
const plain = (message: unknown): unknown =>
  JSON.parse(
    JSON.stringify(message, function (this: Record<string, unknown>, key, value: unknown) {
      return this[key] instanceof Uint8Array ? [...this[key]] : value;
    }),
  );

test.for(EXCHANGES)("exchange %#", ([request, response]) => {
  const { apiKey, body } = raftRequestToWire(request);
  const apiVersion = protocol.newestVersion(protocol.PEER_ADVERTISED, apiKey)!;
  const header = { apiKey, apiVersion, correlationId: 1, clientId: null };
  const received = protocol.decodeRequest(protocol.encodeRequest(header, body).subarray(4));
  expect(raftRequestFromWire(apiKey, "body" in received ? received.body : null)).toEqual(request);
  const frame = protocol.encodeResponse(apiKey, apiVersion, 1, raftResponseToWire(response));
  const decoded = protocol.decodeResponse(apiKey, apiVersion, frame.subarray(4));
  expect(plain(raftResponseFromWire(apiKey, decoded.body))).toEqual(plain(response));
});

test("a fetch response counts as lost if any of its batches is corrupt", () => {
  const corrupt = { ...batches[1]!, bytes: Uint8Array.from(batches[1]!.bytes).with(-1, 0xff) };
  const response = {
    ...fetched,
    error: "NONE",
    batches: [batches[0]!, corrupt],
    divergingEpoch: null,
    snapshotId: null,
  } as const;
  expect(raftResponseFromWire(protocol.ApiKey.Fetch, raftResponseToWire(response))).toBeNull();
});
