/** The reference state of a simulated quorum. Rules R31 to R39 are checked against it after every event. */
import { invariant, type NodeId } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";
import type { RaftEffect } from "../src/index.ts";
import { textOf } from "./batches.ts";
import type { TestNode } from "./test-node.ts";

interface Entry {
  readonly baseOffset: number;
  readonly end: number;
  readonly epoch: number;
  readonly text: string;
}

export class Ledger {
  readonly #voters: readonly NodeId[];
  readonly #leaders = new Map<number, NodeId>();
  /** Committed batches in order. An entry never changes (R35). */
  readonly #entries: Entry[] = [];
  readonly #atBase = new Map<number, number>();
  /** How far each node's log was compared with the ledger. */
  readonly #checkedTo = new Map<NodeId, number>();
  readonly #epochOnDisk = new Map<NodeId, number>();
  readonly #leading = new Map<NodeId, { epoch: number; highWatermark: number }>();
  readonly #disks = new Map<NodeId, TestNode>();
  #accepted: { text: string; offset: number; epoch: number }[] = [];
  /** The voter that lost its disk and has not yet recovered all committed records. */
  #lostDisk: NodeId | null = null;
  committedAtHeal = 0;
  snapshots = 0;

  constructor(voters: readonly NodeId[]) {
    this.#voters = voters;
  }

  get committedEnd(): number {
    return this.#entries.at(-1)?.end ?? 0;
  }

  proposed(node: TestNode, text: string, at: { offset: number; epoch: number }): void {
    invariant(node.raft!.view().role === "leader", "only a leader takes proposals");
    this.#accepted.push({ text, ...at });
  }

  onEffect(node: TestNode, effect: RaftEffect): void {
    if (effect.type === "snapshotInstalled") {
      invariant(node.raft!.view().role !== "leader", `R37 leader ${node.id} loaded a snapshot`);
      const bytes = node.store!.latestSnapshot()!.bytes;
      const text = new TextDecoder().decode(bytes);
      invariant(text === this.#snapshotText(effect.endOffset), `R35 node ${node.id} installed ${text}`);
      this.#checkedTo.set(node.id, effect.endOffset);
      this.snapshots += 1;
    }
    if (effect.type === "truncated")
      invariant(
        effect.offset >= (this.#checkedTo.get(node.id) ?? 0),
        `R35 node ${node.id} truncated committed records at ${effect.offset}`,
      );
  }

  crashed(node: TestNode): void {
    this.#leading.delete(node.id);
    this.#checkedTo.delete(node.id);
    // A sole voter leads before its epoch is durable, so a crash may undo the epoch and its records. No other node has
    // seen them by then.
    if (this.#voters.length === 1)
      this.#accepted = this.#accepted.filter(({ offset }) => offset < node.disk.durableEnd());
  }

  lostDisk(node: TestNode): void {
    this.crashed(node);
    this.#epochOnDisk.delete(node.id);
    this.#lostDisk = node.id;
  }

  /** Whether all voters are running in the same epoch, with its first record and all committed records on disk. */
  isOnAllDisks(): boolean {
    const epoch = Math.max(...this.#leaders.keys());
    return this.#voters.every((id) => {
      const node = this.#disks.get(id);
      if (!node?.isUp || node.disk.pending > 0 || node.log!.epochs.latestEpoch !== epoch) return false;
      return node.disk.durableEnd() >= this.committedEnd;
    });
  }

  check(node: TestNode): void {
    this.#disks.set(node.id, node);
    if (node.id === this.#lostDisk && node.disk.durableEnd() >= this.committedEnd) this.#lostDisk = null;
    const view = node.raft!.view();
    const log = node.log!;
    if (view.leaderId >= 0) this.#oneLeader(view.epoch, view.leaderId, node.id);
    const saved = node.store!.quorumState;
    if (saved && saved.leaderId >= 0) this.#oneLeader(saved.leaderEpoch, saved.leaderId, node.id);
    invariant(
      (saved?.leaderEpoch ?? 0) === view.epoch,
      `R32 node ${node.id} wrote epoch ${saved?.leaderEpoch} but is in ${view.epoch}`,
    );
    invariant(
      view.epoch >= (this.#epochOnDisk.get(node.id) ?? 0),
      `R32 the epoch of node ${node.id} fell to ${view.epoch}`,
    );
    if (node.disk.pending === 0) this.#epochOnDisk.set(node.id, view.epoch);
    if (!view.isVoter)
      invariant(view.role === "unattached" || view.role === "follower", `R39 observer is ${view.role}`);
    if (view.role === "unattached") invariant(view.leaderId === -1, "R39 unattached with a leader");
    this.#leaderHighWatermark(node, view.role, view.epoch);
    invariant(log.highWatermark <= log.logEndOffset, `R39 node ${node.id} has its high watermark above its end`);
    if (log.logStartOffset > 0) {
      const snapshot = node.store!.latestSnapshot();
      invariant(
        snapshot !== null && snapshot.endOffset >= log.logStartOffset,
        `R36 node ${node.id} starts at ${log.logStartOffset}`,
      );
    }
    this.#committed(node);
  }

  /** Whether enough was committed since this node's last snapshot. */
  snapshotDue(node: TestNode): boolean {
    return node.log!.highWatermark - (node.store!.latestSnapshot()?.endOffset ?? 0) > 10;
  }

  takeSnapshot(node: TestNode): void {
    const endOffset = node.log!.highWatermark;
    node.snapshot(endOffset, this.#snapshotText(endOffset));
  }

  #snapshotText(endOffset: number): string {
    const below = this.#entries.filter((entry) => entry.end <= endOffset);
    invariant((below.at(-1)?.end ?? 0) === endOffset, `no batch ends at ${endOffset}`);
    return `${endOffset}:${below
      .slice(-3)
      .map((entry) => entry.text)
      .join(",")}`;
  }

  #oneLeader(epoch: number, leaderId: NodeId, reportedBy: NodeId): void {
    const known = this.#leaders.get(epoch);
    if (known === undefined) this.#leaders.set(epoch, leaderId);
    else
      invariant(
        known === leaderId,
        `R31 node ${reportedBy} names ${leaderId} leader of epoch ${epoch}, others ${known}`,
      );
  }

  #leaderHighWatermark(node: TestNode, role: string, epoch: number): void {
    if (role !== "leader") {
      this.#leading.delete(node.id);
      return;
    }
    const { highWatermark } = node.log!;
    const before = this.#leading.get(node.id);
    if (before?.epoch === epoch)
      invariant(highWatermark >= before.highWatermark, `R33 leader ${node.id} lowered its high watermark`);
    this.#leading.set(node.id, { epoch, highWatermark });
  }

  /** Compares this node's newly committed records with the ledger. */
  #committed(node: TestNode): void {
    const log = node.log!;
    const from = this.#checkedTo.get(node.id) ?? log.logStartOffset;
    if (log.highWatermark <= from) return;
    for (const batch of this.#read(node, from)) this.#compare(node, batch);
    this.#checkedTo.set(node.id, log.highWatermark);
  }

  #read(node: TestNode, from: number): readonly Batch[] {
    const log = node.log!;
    const all = node.batches(from);
    return all.filter((batch) => batch.meta.baseOffset >= from && batch.meta.lastOffset < log.highWatermark);
  }

  #compare(node: TestNode, batch: Batch): void {
    const { baseOffset, lastOffset, leaderEpoch } = batch.meta;
    const known = this.#atBase.get(baseOffset);
    const text = textOf(batch);
    if (known !== undefined) {
      const entry = this.#entries[known]!;
      const same = entry.text === text && entry.epoch === leaderEpoch && entry.end === lastOffset + 1;
      invariant(
        same,
        `R35 node ${node.id} has ${text} of epoch ${leaderEpoch} at ${baseOffset}, committed was ${entry.text} of ${entry.epoch}`,
      );
      return;
    }
    invariant(
      baseOffset === this.committedEnd,
      `R35 node ${node.id} committed ${baseOffset}, the ledger ends at ${this.committedEnd}`,
    );
    this.#atBase.set(baseOffset, this.#entries.length);
    this.#entries.push({ baseOffset, end: lastOffset + 1, epoch: leaderEpoch, text });
    this.#onMajority(lastOffset + 1);
    for (const accepted of this.#accepted)
      if (accepted.offset === baseOffset && accepted.epoch === leaderEpoch)
        invariant(accepted.text === text, "R38 another text at an accepted offset");
  }

  /** R34: committed records are on the disks of a majority of voters, running or not. */
  #onMajority(end: number): void {
    const ends = this.#voters.map((id) => this.#disks.get(id)?.disk.durableEnd() ?? 0);
    const holding = this.#voters.filter((id, at) => id === this.#lostDisk || ends[at]! >= end).length;
    invariant(
      holding * 2 > this.#voters.length,
      `R34 ${end} is committed, but the voters' disks end at ${ends.join(", ")}`,
    );
  }
}
