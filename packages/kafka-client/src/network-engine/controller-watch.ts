import { errorCode, type NodeId } from "@vitrine/core";
import {
  newDescribeQuorumRequest,
  type DescribeQuorumRequest,
  type DescribeQuorumResponse,
} from "@vitrine/protocol/types";

const METADATA_LOG = "__cluster_metadata";
/** Outlasts an election. */
const UNCONFIRMED_MS = 5_000;
/** Several times Kafka's election and fetch timeouts, and longer than a pause for garbage collection. */
const LOST_MS = 30_000;
/** A cluster or network that takes longer for Metadata is slow, so its other timeouts show nothing. */
const PROMPT_MS = 1_000;

/**
 * Tracks the active controller. In KRaft mode, Metadata names an arbitrary broker as the controller, so DescribeQuorum
 * is used instead (KIP-595).
 */
export class ControllerWatch {
  id: NodeId = -1;
  epoch = 0;
  /**
   * Whether DescribeQuorum has ever succeeded. ZooKeeper clusters have no quorum, and some clusters deny the request.
   */
  #hasSeenQuorum = false;
  /** Since when polls have not confirmed a controller. Null after one that has. */
  #unconfirmedSinceMs: number | null = Number.NEGATIVE_INFINITY;
  /** The last response said that there is no controller. */
  #isLeaderless = false;
  /** The first and last of the latest run of prompt Metadata responses. */
  #prompt: { readonly firstMs: number; lastMs: number } | null = null;

  /**
   * A timeout alone shows only that something is slow. But Kafka has no response for a lost quorum: its brokers hold
   * the request until a controller returns. That is told from slowness by their prompt responses to Metadata.
   */
  state(): "available" | "lost" | "unknown" {
    const sinceMs = this.#unconfirmedSinceMs;
    if (sinceMs === null || performance.now() - sinceMs < UNCONFIRMED_MS) return "available";
    const promptMs = this.#prompt ? this.#prompt.lastMs - Math.max(sinceMs, this.#prompt.firstMs) : 0;
    return this.#isLeaderless || promptMs >= LOST_MS ? "lost" : "unknown";
  }

  /** `elapsedMs` is null if no broker responded. */
  noteMetadata(elapsedMs: number | null): void {
    const nowMs = performance.now();
    if (elapsedMs === null) this.#unconfirmedSinceMs ??= nowMs;
    if (elapsedMs === null || elapsedMs >= PROMPT_MS) this.#prompt = null;
    else (this.#prompt ??= { firstMs: nowMs, lastMs: nowMs }).lastMs = nowMs;
  }

  /** `reported` is the controller ID in the Metadata response. Returns true if the controller changed. */
  async refresh(
    reported: NodeId,
    describe: (body: DescribeQuorumRequest) => Promise<DescribeQuorumResponse | null>,
  ): Promise<boolean> {
    const before = this.id;
    const topics = [{ topicName: METADATA_LOG, partitions: [{ partitionIndex: 0 }] }];
    this.#unconfirmedSinceMs ??= performance.now();
    const response = await describe(newDescribeQuorumRequest({ topics }));
    const quorum = response?.topics[0]?.partitions[0];
    if (quorum !== undefined && quorum.errorCode === 0) {
      this.#hasSeenQuorum = true;
      this.id = quorum.leaderId;
      this.epoch = quorum.leaderEpoch;
    } else if (!this.#hasSeenQuorum) this.id = reported;
    // It is the controller that denies a request.
    const isDenied = response?.errorCode === errorCode("CLUSTER_AUTHORIZATION_FAILED");
    const isAnswered = quorum?.errorCode === 0 || isDenied || !this.#hasSeenQuorum;
    this.#isLeaderless = isAnswered && this.id < 0;
    if (isAnswered && this.id >= 0) this.#unconfirmedSinceMs = null;
    return this.id !== before;
  }
}
