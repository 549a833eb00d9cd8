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
  /** Since when every Metadata response has been prompt. */
  #promptSinceMs: number | null = null;
  /** Only a confirmed controller ends this: a slow Metadata response is no sign that the quorum has returned. */
  #isLost = false;

  /**
   * A timeout alone shows only that something is slow. But Kafka has no response for a lost quorum: its brokers hold
   * the request until a controller returns. That is told from slowness by their prompt responses to Metadata.
   */
  state(): "available" | "lost" | "unknown" {
    const sinceMs = this.#unconfirmedSinceMs;
    if (sinceMs === null || performance.now() - sinceMs < UNCONFIRMED_MS) return "available";
    return this.#isLost ? "lost" : "unknown";
  }

  /** `elapsedMs` is null if no broker responded. */
  noteMetadata(elapsedMs: number | null): void {
    const nowMs = performance.now();
    if (elapsedMs === null) this.#unconfirmedSinceMs ??= nowMs;
    this.#promptSinceMs = elapsedMs === null || elapsedMs >= PROMPT_MS ? null : (this.#promptSinceMs ?? nowMs);
    this.#isLost ||= nowMs - Math.max(this.#unconfirmedSinceMs ?? nowMs, this.#promptSinceMs ?? nowMs) >= LOST_MS;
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
    if (isAnswered) this.#isLost = this.id < 0;
    if (isAnswered && this.id >= 0) this.#unconfirmedSinceMs = null;
    return this.id !== before;
  }
}
