/**
 * Compares the logs of a starting broker with those of its peers (M150 to M156). A directory that was rolled back looks
 * intact to its own process, so a replica stays eligible to lead only if no other is known to hold more.
 */
import { type NodeId, partitionKey } from "@vitrine/core";
import { elrEnabled, isActive } from "../image/image.ts";
import type { PartitionImage } from "../image/partition-map.ts";
import type { MetadataRecord } from "../image/records.ts";
import type { Control, Draft } from "./draft.ts";
import { addLoss } from "./losses.ts";
import { isEligible, makeOnlyEligible, type PartitionRef, proposeChange } from "./partition-updates.ts";
import { continues, isAhead, type Start, type StartedEnd } from "./start-reports.ts";

/** An unfenced peer reports, sends a heartbeat or is fenced much sooner, unless it runs in the controller's process. */
const UNFENCED_WAIT_MS_MAX = 60_000;

type Verdict =
  | { readonly kind: "keep" }
  /** A running replica is eligible, so this one can prove itself by fetching. */
  | { readonly kind: "refetch" }
  /** `heir` has all its records and more, and becomes eligible in its place. */
  | { readonly kind: "behind"; readonly peer: NodeId; readonly heir?: NodeId };

export class ReturningBroker {
  readonly #control: Control;
  readonly #draft: Draft;
  readonly #id: NodeId;
  readonly #start: Start;
  readonly #reports = new Map<NodeId, Start>();
  /** The intact peers whose reports date from a time when this broker could commit nothing more. */
  readonly #witnesses = new Set<NodeId>();
  /** The peers that have sent a heartbeat since this broker reported. */
  readonly #running = new Set<NodeId>();

  constructor(control: Control, draft: Draft, id: NodeId, start: Start) {
    this.#control = control;
    this.#draft = draft;
    this.#id = id;
    this.#start = start;
    const { sessions, settings, starts } = control;
    for (const [peer, { fenced }] of draft.image.brokers) {
      if (peer === id) continue;
      const report = starts.byBroker.get(peer);
      const isWaiting = report?.registeredAtMs === null;
      const isRecent = isWaiting
        ? draft.at.nowMs - report.lastRequestMs < settings.sessionTimeoutMs
        : report !== undefined && report.registeredAtMs! >= start.downSinceMs;
      if (report && (isRecent || (!isWaiting && isActive(draft.image, peer)))) this.#reports.set(peer, report);
      if (report?.isIntact && isRecent) this.#witnesses.add(peer);
      const hasSentHeartbeat =
        sessions.metadataOffset(peer) >= 0 && sessions.lastContactMs(peer)! >= start.reportedAtMs;
      if (hasSentHeartbeat && !fenced && !isWaiting) this.#running.add(peer);
    }
  }

  /** Some brokers whose logs are still worth waiting for (M151); none if the registration can proceed. */
  awaitedPeers(): readonly NodeId[] {
    const { image, at } = this.#draft;
    const waitedMs = at.nowMs - this.#start.reportedAtMs;
    const isAbsent = (id: NodeId) => !this.#witnesses.has(id) && !this.#running.has(id) && image.brokers.has(id);
    for (const { partition } of this.#eligiblePartitions()) {
      const peers = this.#eligiblePeers(partition);
      const unfenced = peers.filter((id) => isAbsent(id) && !image.brokers.get(id)!.fenced);
      if (unfenced.length > 0 && waitedMs < UNFENCED_WAIT_MS_MAX) return unfenced;
      if (waitedMs >= this.#control.settings.sessionTimeoutMs) continue;
      const best = peers.length > 0 ? peers : partition.replicas.filter((id) => id !== this.#id);
      const isAwaited = (id: NodeId) => isAbsent(id) && (peers.length > 0 || !this.#reports.has(id));
      if (best.length > 0 && best.every(isAwaited)) return best;
    }
    return [];
  }

  /** Whether it lacks a committed record that it had on disk, as an eligible replica. No crash explains that (M157). */
  hasLostCommittedRecords(): boolean {
    for (const { topic, partitionId, partition } of this.#eligiblePartitions()) {
      const own = this.#start.endOf(topic.id, partitionId);
      const witnesses = this.#eligiblePeers(partition).filter((id) => this.#witnesses.has(id));
      const ends = witnesses.map((id) => this.#reports.get(id)!.endOf(topic.id, partitionId));
      if (ends.some((end) => hasCommittedMore(end, own))) return true;
    }
    return false;
  }

  /** Makes the replicas ineligible that cannot be trusted. Returns how many of them are behind a peer's. */
  compareLogs(): number {
    this.#checkUnverifiedPeers();
    const records: MetadataRecord[] = [];
    const behind: { readonly ref: PartitionRef; readonly peer: NodeId }[] = [];
    const { image } = this.#draft;
    const mayLead = (id: NodeId) => id !== this.#id && isActive(image, id);
    const lossy = new Set([this.#id]);
    for (const ref of this.#eligiblePartitions()) {
      const isr = ref.partition.isr.filter((id) => id !== this.#id);
      // Without eligible leader replicas, the last member cannot leave the ISR.
      if (isr.length === 0 && !elrEnabled(image)) continue;
      const verdict = this.#judge(ref);
      if (verdict.kind === "keep") continue;
      const heir = verdict.kind === "behind" ? verdict.heir : undefined;
      const change = { isr, lossy, mayLead, ...(heir !== undefined && { heir }) };
      const outcome = proposeChange(this.#control, this.#draft, ref, change);
      if (outcome) records.push(outcome.record);
      if (verdict.kind === "behind") behind.push({ ref, peer: verdict.peer });
    }
    this.#draft.add(records);
    if (behind[0]) this.#emitBehind(this.#id, behind[0].peer, behind[0].ref, behind.length);
    return behind.length;
  }

  #judge({ topic, partitionId, partition }: PartitionRef): Verdict {
    const own = this.#start.endOf(topic.id, partitionId);
    const peers = this.#eligiblePeers(partition);
    const reported = partition.replicas.flatMap((id) => {
      const report = this.#reports.get(id);
      return report ? [{ id, isIntact: report.isIntact, end: report.endOf(topic.id, partitionId) }] : [];
    });
    const witnesses = reported.filter(({ id }) => this.#witnesses.has(id) && peers.includes(id));
    const ahead = witnesses.find(({ end }) => isAhead(end, own));
    if (ahead) return { kind: "behind", peer: ahead.id };
    if (witnesses.length > 0) return { kind: "keep" };
    if (peers.some((id) => this.#running.has(id) && isActive(this.#draft.image, id))) return { kind: "refetch" };

    // An ineligible replica may lack committed records, so only two things that it can hold prove anything.
    const [longest] = reported
      .filter(({ isIntact, end }) => isIntact && continues(end, own))
      .toSorted((a, b) => Number(isAhead(b.end, a.end)) - Number(isAhead(a.end, b.end)));
    if (longest) return { kind: "behind", peer: longest.id, heir: longest.id };
    const proof = reported.find(({ end }) => hasCommittedMore(end, own));
    if (proof) return { kind: "behind", peer: proof.id };

    if (peers.length > 0) {
      const { leaderEpoch } = partition;
      const replica = { topicId: topic.id, partition: partitionId, brokerId: this.#id, leaderEpoch };
      this.#control.starts.unverified.set(partitionKey(topic.id, partitionId), { ...replica, end: own, absent: peers });
    }
    return { kind: "keep" };
  }

  /** Makes the comparisons that this broker was too late for (M155). */
  #checkUnverifiedPeers(): void {
    const { unverified } = this.#control.starts;
    const replaced = new Map<NodeId, PartitionRef[]>();
    for (const [key, { topicId, partition: partitionId, brokerId, leaderEpoch, end, absent }] of unverified) {
      const topic = this.#draft.image.topicsById.get(topicId);
      const partition = topic?.partitions.get(partitionId);
      if (partition && !absent.includes(this.#id)) continue;
      unverified.delete(key);
      const own = this.#start.endOf(topicId, partitionId);
      // With a later epoch, this broker has followed that replica since, although it was fenced.
      if (!topic || !partition || own.latestEpoch > leaderEpoch || !isAhead(own, end)) continue;
      const ref = { topic, partitionId, partition };
      if (isEligible(partition, this.#id)) {
        makeOnlyEligible(this.#control, this.#draft, ref, this.#id);
        replaced
          .set(brokerId, replaced.get(brokerId) ?? [])
          .get(brokerId)!
          .push(ref);
        continue;
      }
      const fromOffset = continues(own, end) ? end.logEndOffset : Math.min(end.highWatermark, own.logEndOffset);
      const offsets = { fromOffset, toOffset: own.logEndOffset, isCertain: hasCommittedMore(own, end) };
      addLoss(this.#draft, ref, { cause: "diverged", brokerId: this.#id, ...offsets });
    }
    for (const [brokerId, refs] of replaced) this.#emitBehind(brokerId, this.#id, refs[0]!, refs.length);
  }

  #emitBehind(brokerId: NodeId, peerId: NodeId, { topic, partitionId }: PartitionRef, partitions: number): void {
    const example = `${topic.name}-${partitionId}`;
    this.#draft.emit({ type: "replicas-behind", brokerId, peerId, example, partitions });
  }

  #eligiblePeers({ isr, elr }: PartitionImage): NodeId[] {
    return [...isr, ...elr].filter((id) => id !== this.#id);
  }

  *#eligiblePartitions(): Iterable<PartitionRef> {
    for (const topic of this.#draft.image.topicsById.values())
      for (const [partitionId, partition] of topic.partitions)
        if (partition.replicas.length > 1 && isEligible(partition, this.#id)) yield { topic, partitionId, partition };
  }
}

/** The epochs rule out a high watermark from before an unclean election, whose loss was already accepted. */
function hasCommittedMore(log: StartedEnd, other: StartedEnd): boolean {
  return log.highWatermark > other.logEndOffset && log.latestEpoch >= other.latestEpoch;
}
