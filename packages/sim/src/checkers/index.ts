/** Runs all checkers: after every turn, at every acknowledgement and at the end of the run. */
import { invariant, isInternalTopic } from "@vitrine/core";
import { METADATA_LOG } from "@vitrine/storage/log";
import type { Cluster } from "../cluster/cluster.ts";
import type { SimNode } from "../cluster/sim-node.ts";
import { type Acknowledged, checkAcknowledged } from "./acknowledged.ts";
import { checkImage } from "./controller-rules.ts";
import { CompactionRules } from "./compaction-rules.ts";
import { DiscardRules } from "./discard-rules.ts";
import { batchesOf } from "./ledger.ts";
import { PartitionRules } from "./partition-rules.ts";
import { QuorumRules } from "./quorum-rules.ts";
import { World } from "./world.ts";

export class Checkers {
  readonly world: World;
  readonly discards: DiscardRules;
  readonly #quorum: QuorumRules;
  readonly #partitions: PartitionRules;
  readonly #compaction: CompactionRules;
  #imageChecked: number = -1;

  constructor(cluster: Cluster) {
    this.world = new World(cluster);
    this.discards = new DiscardRules(this.world);
    this.#quorum = new QuorumRules(this.world);
    this.#partitions = new PartitionRules(this.world, (end) => this.#quorum.committed(end));
    this.#compaction = new CompactionRules(this.world);
  }

  get compactions(): number {
    return this.#compaction.compactions;
  }

  get elections(): number {
    return this.#quorum.elections;
  }

  /** Runs after each turn of a node. Throws InvariantViolation with the rule's number. */
  afterTurn(node: SimNode): void {
    // Production contains errors in responses and listeners (B54 to B56), but the simulator treats them as bugs.
    invariant(!node.broker?.errors.counts.size, `node ${node.id} caught an unexpected error; see its log in the trace`);
    this.#quorum.check(node);
    this.#partitions.check(node);
    this.#compaction.check(node);
    const { newest } = this.world;
    if (newest && newest.offset > this.#imageChecked) {
      this.#imageChecked = newest.offset;
      checkImage(this.world, newest);
      this.discards.onImage();
    }
  }

  acknowledged(acknowledged: Acknowledged): void {
    checkAcknowledged(this.world, acknowledged);
  }

  /** After healing and once writes have stopped, all brokers must have recovered and all replicas must be identical. */
  checkFinalState(): void {
    const { cluster } = this.world;
    const { newest } = this.world;
    invariant(newest, "no metadata was ever committed");
    for (const node of cluster.brokers) {
      const registered = newest.brokers.get(node.id);
      invariant(registered && !registered.fenced, `liveness: broker ${node.id} did not recover after healing`);
      invariant(!node.options.disk.isDamaged, `S80 the damage on broker ${node.id} was not repaired`);
      invariant(!node.options.disk.losses.has("metadata"), `S85 broker ${node.id} has not recovered its metadata`);
      const hasStray = !this.world.swapped.has(node.id) && node.broker?.safeguards().strayLogs;
      invariant(!hasStray, `S85 broker ${node.id} has a stray log`);
    }
    for (const { name, index, key, partition } of this.world.partitions()) {
      const missing = partition.replicas.filter((id) => !partition.isr.includes(id));
      invariant(missing.length === 0, `liveness: ${missing.join(", ")} did not return to the ISR of ${name}-${index}`);
      invariant(partition.leader >= 0, `liveness: ${name}-${index} has no leader`);
      this.#sameEverywhere(key, `${name}-${index}`, partition.replicas);
    }
    this.#sameMetadata();
  }

  /** No run loses an acknowledged record. Only after damage may the cluster be unable to rule that out. */
  checkRecordedLosses(hadDamage: boolean): void {
    const recorded = [...(this.world.newest?.losses.values() ?? [])].flatMap(({ losses }) => losses);
    const wrong = recorded.find(({ isCertain }) => isCertain || !hadDamage);
    invariant(!wrong, `S94 a loss was recorded, although there was none: ${JSON.stringify(wrong)}`);
  }

  #sameEverywhere(key: typeof METADATA_LOG, name: string, replicas: readonly number[]): void {
    const ledger = this.world.ledger(key);
    for (const id of replicas) {
      const node = this.world.cluster.node(id);
      const log = node?.store?.logs.get(key);
      invariant(node?.store && log, `liveness: node ${id} has no replica of ${name}`);
      invariant(
        log.logEndOffset === ledger.end && log.highWatermark === ledger.end,
        `liveness: replica ${id} of ${name} ends at ${log.logEndOffset} (high watermark ${log.highWatermark}); ${ledger.end} was committed`,
      );
      invariant(
        log.logStartOffset === 0 || isInternalTopic(log.descriptor.topicName),
        `S81 replica ${id} of ${name} starts at ${log.logStartOffset}, although nothing was deleted`,
      );
      const has = batchesOf({ store: node.store, disk: node.options.disk }, key, log.logStartOffset, log.logEndOffset);
      if (log.cleanings > 0 || this.#compaction.wasCompacted(key)) {
        // Replicas compact independently, so each must hold a subset of the committed records. S48 checks completeness.
        this.#compaction.checkFinalState(node, key);
        for (const batch of has) {
          const entry = ledger.at(batch.meta.baseOffset);
          invariant(
            entry && ledger.isSame(entry, batch),
            `S23 replica ${id} of ${name} differs at ${batch.meta.baseOffset}`,
          );
        }
        continue;
      }
      const expected = ledger.entries.filter((entry) => entry.baseOffset >= log.logStartOffset);
      const differs = expected.findIndex(
        (entry, at) => has[at]?.meta.baseOffset !== entry.baseOffset || has[at]?.meta.crc !== entry.crc,
      );
      invariant(
        differs === -1 && has.length === expected.length,
        `S23 replica ${id} of ${name} differs at ${expected[differs]?.baseOffset ?? log.logEndOffset}`,
      );
    }
  }

  #sameMetadata(): void {
    const ends = this.world.cluster.nodes.map((node) => node.broker?.image.offset ?? -1);
    const spread = Math.max(...ends) - Math.min(...ends);
    invariant(spread <= 2, `liveness: nodes have applied metadata up to ${ends.join(", ")}`);
  }
}
