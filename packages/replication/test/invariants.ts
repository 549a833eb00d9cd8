/** The invariants of one partition's replicas (the rules of `packages/sim/SPEC.md`). Throws on a violation. */
import type { NodeId } from "@vitrine/core";
import type { Disk } from "./disk.ts";
import { valueOf } from "./test-batch.ts";
import { LOG_KEY, type TestNode } from "./test-node.ts";
import type { TinyController } from "./tiny-controller.ts";

export interface WatchedHost {
  readonly disk: Disk;
  /** Null while the node is down. */
  readonly node: TestNode | null;
}

export class Invariants {
  /** Every value ever observed below a high watermark, by base offset. */
  readonly committed = new Map<number, number>();
  #committedEnd = 0;
  readonly #hosts: readonly WatchedHost[];
  readonly #controller: TinyController;
  readonly #minIsr: number;
  readonly #leaderOfEpoch = new Map<number, NodeId>();
  /** The last high watermark of each incarnation. */
  readonly #seen = new Map<TestNode, number>();

  /** `hosts` are ordered by node id, starting at 1. */
  constructor(hosts: readonly WatchedHost[], controller: TinyController, minIsr: number) {
    this.#hosts = hosts;
    this.#controller = controller;
    this.#minIsr = minIsr;
  }

  /** An epoch has at most one leader, which must have every committed record (S21, S35). */
  onLeader(node: TestNode, leaderEpoch: number): void {
    const known = this.#leaderOfEpoch.get(leaderEpoch) ?? node.id;
    if (known !== node.id) throw new Error(`S35 epoch ${leaderEpoch} has two leaders, ${known} and ${node.id}`);
    this.#leaderOfEpoch.set(leaderEpoch, node.id);
    // S21: a new leader has every committed record at its original offset. Leaders from stale metadata are exempt.
    if (leaderEpoch < this.#controller.current.assignment.leaderEpoch) return;
    this.#compare(node, node.log.logStartOffset, this.#committedEnd, "S21 leader");
  }

  /** Starts tracking a new incarnation, whose high watermark must never decrease. */
  onStart(node: TestNode): void {
    this.#seen.set(node, node.log.highWatermark);
  }

  /** Checks S23, S25, S30 to S33 and S35 after a node's turn. */
  check(node: TestNode): void {
    const { log } = node;
    const before = this.#seen.get(node) ?? 0;
    const { highWatermark } = log;
    if (highWatermark < before)
      throw new Error(`S31 node ${node.id}: high watermark went from ${before} to ${highWatermark}`);
    if (highWatermark > log.durableEndOffset || log.durableEndOffset > log.logEndOffset)
      throw new Error(`T8 node ${node.id}: ends out of order`);
    if (highWatermark === before) return;
    this.#seen.set(node, highWatermark);
    if (node.partition.isLeader) this.#checkLeaderAdvance(node);
    // S23, S25, S35: committed records are identical on all replicas and never change. A stale leader commits nothing.
    let epoch = -1;
    for (const batch of node.batches(before, highWatermark)) {
      const { baseOffset, lastOffset, leaderEpoch } = batch.meta;
      if (leaderEpoch < epoch) throw new Error(`S33 node ${node.id}: leader epoch falls at ${baseOffset}`);
      epoch = leaderEpoch;
      const value = valueOf(batch.bytes);
      const known = this.committed.get(baseOffset);
      if (known !== undefined && known !== value)
        throw new Error(`S23 node ${node.id}: ${value} at ${baseOffset}, ${known} was committed there`);
      if (known === undefined && baseOffset < this.#committedEnd)
        throw new Error(`S32 node ${node.id}: a batch begins inside another at ${baseOffset}`);
      this.committed.set(baseOffset, value);
      this.#committedEnd = Math.max(this.#committedEnd, lastOffset + 1);
    }
  }

  /** S30: the ISR is large enough, and each member has all committed records on disk. */
  #checkLeaderAdvance(node: TestNode): void {
    const { state } = node.partition;
    if (state.role !== "leader") return;
    if (state.isr.committed.length < this.#minIsr)
      throw new Error(`S30 leader ${node.id}: advanced with ISR ${state.isr.committed.join()}`);
    for (const id of state.isr.maximal) {
      const end = this.#hosts[id - 1]!.disk.endOf(LOG_KEY);
      if (end < node.log.highWatermark)
        throw new Error(
          `S30 leader ${node.id}: ${node.log.highWatermark} is committed, the disk of ${id} ends at ${end}`,
        );
    }
  }

  #compare(node: TestNode, from: number, upTo: number, what: string): void {
    if (node.log.logEndOffset < upTo)
      throw new Error(`${what} ${node.id}: log ends at ${node.log.logEndOffset}, ${upTo} is committed`);
    const held = new Map(
      node.batches(from, node.log.logEndOffset).map((batch) => [Number(batch.meta.baseOffset), valueOf(batch.bytes)]),
    );
    for (const [offset, value] of this.committed) {
      if (offset < upTo && held.get(offset) !== value)
        throw new Error(`${what} ${node.id}: ${held.get(offset)} at ${offset}, ${value} was committed there`);
    }
  }

  /** S26 and liveness: after the faults stop, all replicas are in sync and have every acknowledged record. */
  checkHealed(acked: ReadonlyMap<number, number>): void {
    const leader = this.#hosts.find(
      ({ node }) =>
        node?.partition.isLeader && node.partition.leaderEpoch === this.#controller.current.assignment.leaderEpoch,
    )?.node;
    if (!leader) throw new Error("no leader after the faults ended");
    const { isr } = this.#controller.current.assignment;
    if (isr.length !== this.#hosts.length) throw new Error(`ISR ${isr.join()} after the faults ended`);
    const end = leader.log.logEndOffset;
    if (leader.log.highWatermark !== end)
      throw new Error(`high watermark ${leader.log.highWatermark} of ${end} after the faults ended`);
    for (const { node } of this.#hosts) if (node) this.#compare(node, 0, end, "end");
    for (const [value, offset] of acked) {
      if (this.committed.get(offset) !== value) throw new Error(`S26 acknowledged ${value} at ${offset} is lost`);
    }
  }
}
