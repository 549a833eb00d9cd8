/** Checks S11 to S19 after every turn. */
import { invariant, type NodeId, type Uuid } from "@vitrine/core";
import { METADATA_LOG } from "@vitrine/storage/log";
import type { SimNode } from "../cluster/sim-node.ts";
import type { World } from "./world.ts";

interface Leading {
  readonly incarnation: number;
  readonly epoch: number;
  readonly highWatermark: number;
}

export class QuorumRules {
  readonly #world: World;
  readonly #leaders = new Map<number, NodeId>();
  /** Keyed by directory id, because a replacement disk starts without an epoch. */
  readonly #durableEpoch = new Map<Uuid, number>();
  readonly #leading = new Map<NodeId, Leading>();
  elections = 0;

  constructor(world: World) {
    this.#world = world;
  }

  check(node: SimNode): void {
    const { broker, store } = node;
    if (!broker || !store) return;
    const log = store.logs.get(METADATA_LOG);
    if (!log) return;
    const view = broker.observer.quorum();
    if (view.leader >= 0) this.#oneLeader(view.epoch, view.leader, node.id);
    const saved = store.quorumState;
    if (saved && saved.leaderId >= 0) this.#oneLeader(saved.leaderEpoch, saved.leaderId, node.id);
    this.#epochs(node, view.epoch, saved?.leaderEpoch ?? 0);
    if (!view.voter)
      invariant(view.role === "observer", `S19 node ${node.id} is not a voter but has the role ${view.role}`);
    if (view.role === "unattached")
      invariant(view.leader === -1, `S19 node ${node.id} is unattached but reports leader ${view.leader}`);
    invariant(
      log.highWatermark <= log.logEndOffset,
      `S19 node ${node.id}: high watermark ${log.highWatermark} above the end ${log.logEndOffset}`,
    );
    if (log.logStartOffset > 0) {
      const snapshot = store.latestSnapshot();
      const has = snapshot !== null && snapshot.endOffset >= log.logStartOffset;
      invariant(
        has,
        `S16 the log of node ${node.id} starts at ${log.logStartOffset}, but no snapshot reaches that offset`,
      );
    }
    this.#leaderHighWatermark(node, view);
  }

  #oneLeader(epoch: number, leaderId: NodeId, reportedBy: NodeId): void {
    const known = this.#leaders.get(epoch);
    if (known === undefined) {
      this.#leaders.set(epoch, leaderId);
      this.elections += 1;
    } else
      invariant(
        known === leaderId,
        `S11 node ${reportedBy} reports ${leaderId} as the leader of epoch ${epoch}, but others reported ${known}`,
      );
  }

  #epochs(node: SimNode, epoch: number, saved: number): void {
    invariant(saved === epoch, `S12 node ${node.id} is in epoch ${epoch} but persisted epoch ${saved}`);
    const { directoryId, losses } = node.options.disk;
    // The epoch from before the loss applies again once the node has recovered.
    const isStale = this.#world.hasNewDisk(node.id) && this.#world.rolledBack.has(node.id);
    if (losses.has("metadata") || isStale) return;
    const before = this.#durableEpoch.get(directoryId) ?? 0;
    invariant(epoch >= before, `S12 the epoch of node ${node.id} decreased from ${before} to ${epoch}`);
    if (node.options.disk.pending === 0) this.#durableEpoch.set(directoryId, epoch);
  }

  #leaderHighWatermark(node: SimNode, view: { role: string; epoch: number; highWatermark: number }): void {
    if (view.role !== "leader") {
      this.#leading.delete(node.id);
      return;
    }
    const before = this.#leading.get(node.id);
    if (before && before.incarnation === node.incarnation && before.epoch === view.epoch)
      invariant(
        view.highWatermark >= before.highWatermark,
        `S13 the high watermark of leader ${node.id} decreased to ${view.highWatermark}`,
      );
    this.#leading.set(node.id, { incarnation: node.incarnation, epoch: view.epoch, highWatermark: view.highWatermark });
  }

  /** S14: committed records are on the disks of a majority of voters, running or not. */
  committed(end: number): void {
    const voters = this.#world.cluster.nodes.filter((node) => node.options.roles.controller);
    const ends = voters.map((node) => node.options.disk.durableEnd(METADATA_LOG));
    const holding = voters.filter(
      ({ id, options, broker }, at) =>
        ends[at]! >= end ||
        this.#world.hasNewDisk(id) ||
        options.disk.losses.has("metadata") ||
        // A recovering voter may have discarded its corrupt log after the acknowledgement, and then does
        // not vote (R64).
        broker?.safeguards().isRecoveringMetadata === true,
    ).length;
    invariant(
      holding * 2 > voters.length,
      `S14 metadata up to ${end} is committed, but the controllers' disks end at ${ends.join(", ")}`,
    );
  }
}
