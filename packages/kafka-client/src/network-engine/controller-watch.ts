import type { NodeId } from "@vitrine/core";
import {
  newDescribeQuorumRequest,
  type DescribeQuorumRequest,
  type DescribeQuorumResponse,
} from "@vitrine/protocol/types";

const METADATA_LOG = "__cluster_metadata";
/** The quorum counts as lost after this long without a response. */
const QUORUM_SILENCE_MS = 5_000;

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
  #lastContactMs = Number.NEGATIVE_INFINITY;

  hasQuorum(): boolean {
    return performance.now() - this.#lastContactMs < QUORUM_SILENCE_MS;
  }

  /** `reported` is the controller ID in the Metadata response. Returns true if the controller changed. */
  async refresh(
    reported: NodeId,
    describe: (body: DescribeQuorumRequest) => Promise<DescribeQuorumResponse | null>,
  ): Promise<boolean> {
    const before = this.id;
    const topics = [{ topicName: METADATA_LOG, partitions: [{ partitionIndex: 0 }] }];
    const response = await describe(newDescribeQuorumRequest({ topics }));
    const quorum = response?.topics[0]?.partitions[0];
    if (quorum !== undefined && quorum.errorCode === 0) {
      this.#hasSeenQuorum = true;
      this.id = quorum.leaderId;
      this.epoch = quorum.leaderEpoch;
    } else if (!this.#hasSeenQuorum) this.id = reported;
    if (this.id >= 0 && (response !== null || !this.#hasSeenQuorum)) this.#lastContactMs = performance.now();
    return this.id !== before;
  }
}
