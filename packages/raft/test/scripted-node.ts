/** One node whose peers are scripted by the test. */
import { Offset, ZERO_UUID, type ErrorName, type Uuid } from "@vitrine/core";
import { expect } from "vitest";
import type {
  BeginQuorumEpochRequest,
  FetchRequest,
  FetchResponse,
  RaftEffect,
  RaftEvent,
  RaftRequest,
  RaftResponse,
  SendFailure,
  VoteRequest,
} from "../src/index.ts";
import { makeBatch } from "./batches.ts";
import { TestNode, type Reply, type Envelope, type NodeOptions, type Wire } from "./test-node.ts";

/** Records the node's outgoing messages and effects. */
class Recorder implements Wire {
  sent: Envelope[] = [];
  replies: Reply[] = [];
  effects: RaftEffect[] = [];
  send(envelope: Envelope): void {
    this.sent.push(envelope);
  }
  reply(response: Reply): void {
    this.replies.push(response);
  }
  onEffect(_node: TestNode, effect: RaftEffect): void {
    this.effects.push(effect);
  }
}

export class ScriptedNode {
  readonly wire = new Recorder();
  readonly node: TestNode;
  nowMs = 0;

  constructor(options: Partial<NodeOptions> = {}) {
    this.node = new TestNode({ id: 1, voters: [1, 2, 3], ...options }, this.wire);
    this.node.start(0);
  }

  get view() {
    return this.node.raft!.view();
  }

  get raft() {
    return this.node.raft!;
  }

  step(event: RaftEvent): void {
    this.node.step(event, this.nowMs);
  }

  /** Fails the latest request of this type that was sent to node `to`. */
  fail(to: number, type: RaftRequest["type"], reason: SendFailure = "timeout"): void {
    const sent = this.wire.sent.findLast((envelope) => envelope.to === to && envelope.request.type === type)!;
    this.node.failed(sent, reason, this.nowMs);
  }

  /** The requests that the action causes, each as `vote 2`. */
  sentBy(action: () => unknown): string[] {
    const before = this.wire.sent.length;
    action();
    this.commit();
    return this.wire.sent.slice(before).map(({ request, to }) => `${request.type} ${to}`);
  }

  /** Follows node 2 in epoch 1, and stores this many committed records. */
  replicate(count: number): this {
    const texts = Array.from({ length: count }, (_, at) => ({ at, epoch: 1, text: "r" }));
    this.request(begin({ leaderId: 2, epoch: 1 }));
    this.respond(2, fetched({ epoch: 1, leaderId: 2, texts, highWatermark: count }));
    this.commit();
    return this;
  }

  restart(): this {
    this.node.crash(0);
    this.node.start(this.nowMs);
    return this;
  }

  tick(ms = 0): void {
    this.nowMs += ms;
    this.node.step({ type: "tick" }, this.nowMs);
  }

  commit(): void {
    while (this.node.commit(this.nowMs));
  }

  /** Sends a request, commits the resulting writes and returns the response. */
  request(request: RaftRequest, from = 2): RaftResponse | undefined {
    const envelope: Envelope = { from, to: 1, requestId: 0, incarnation: 1, timeoutMs: 1000, request };
    const before = this.wire.replies.length;
    this.node.step({ type: "request", replyTo: envelope, request }, this.nowMs);
    this.commit();
    return this.wire.replies.slice(before).find((response) => response.envelope === envelope)?.response;
  }

  /** Responds to the latest request of this type that was sent to node `to`. */
  respond(to: number, response: RaftResponse): void {
    const sent = this.wire.sent.findLast((envelope) => envelope.to === to && envelope.request.type === response.type)!;
    this.node.step({ type: "response", from: to, requestId: sent.requestId, response }, this.nowMs);
  }

  lastSent(type: RaftRequest["type"]): Envelope | undefined {
    return this.wire.sent.findLast((envelope) => envelope.request.type === type);
  }

  /** Wins an election with node 2's vote. */
  lead(): this {
    this.tick();
    this.respond(2, vote({ granted: true, epoch: this.view.epoch }));
    // A voter with an empty log waits for the pre-vote of every voter (R66).
    if (this.view.role === "prospective") this.respond(3, vote({ granted: true, epoch: this.view.epoch }));
    this.commit();
    this.respond(2, vote({ granted: true, epoch: this.view.epoch }));
    this.commit();
    expect(this.view.role).toBe("leader");
    return this;
  }

  /** Becomes a follower of node 2 and completes one fetch. */
  follow(epoch = 1): this {
    this.request(begin({ leaderId: 2, epoch }));
    this.respond(2, fetched({ epoch, leaderId: 2 }));
    expect(this.view).toMatchObject({ role: "follower", leaderId: 2, epoch });
    return this;
  }

  propose(text: string): void {
    expect(this.node.propose(text, this.nowMs)).toHaveProperty("offset");
  }
}

export function voteRequest(parts: Partial<VoteRequest> = {}): VoteRequest {
  return {
    type: "vote",
    clusterId: "test",
    preVote: false,
    candidateEpoch: 1,
    candidateId: 2,
    candidateDirectoryId: "AAAAAAAAAAAAAAAAAAAAAg" as Uuid,
    voterId: 1,
    voterDirectoryId: ZERO_UUID,
    lastEpoch: 0,
    lastOffset: Offset(0),
    ...parts,
  };
}

export function vote(options: { granted: boolean; epoch: number; leaderId?: number }): RaftResponse {
  const { granted, epoch, leaderId = -1 } = options;
  return { type: "vote", error: "NONE", leaderEpoch: epoch, leaderId, voteGranted: granted };
}

export function begin(options: { leaderId: number; epoch: number }): BeginQuorumEpochRequest {
  const { leaderId, epoch } = options;
  return {
    type: "beginQuorumEpoch",
    clusterId: "test",
    leaderId,
    leaderEpoch: epoch,
    voterId: 1,
    voterDirectoryId: ZERO_UUID,
  };
}

export function fetchRequest(parts: Partial<FetchRequest> = {}): FetchRequest {
  return {
    type: "fetch",
    clusterId: "test",
    replicaId: 2,
    replicaDirectoryId: ZERO_UUID,
    currentLeaderEpoch: 1,
    fetchOffset: Offset(0),
    lastFetchedEpoch: 0,
    highWatermark: 0,
    maxBytes: 1000,
    maxWaitMs: 500,
    ...parts,
  };
}

export function fetched(options: {
  epoch: number;
  leaderId: number;
  highWatermark?: number;
  texts?: readonly { at: number; epoch: number; text: string }[];
  diverging?: { epoch: number; endOffset: number };
  error?: ErrorName;
}): FetchResponse {
  return {
    type: "fetch",
    error: options.error ?? "NONE",
    leaderEpoch: options.epoch,
    leaderId: options.leaderId,
    highWatermark: options.highWatermark ?? 0,
    logStartOffset: 0,
    batches: (options.texts ?? []).map(({ at, epoch, text }) => makeBatch({ baseOffset: at, epoch, text })),
    divergingEpoch: options.diverging
      ? { epoch: options.diverging.epoch, endOffset: Offset(options.diverging.endOffset) }
      : null,
    snapshotId: null,
  };
}
