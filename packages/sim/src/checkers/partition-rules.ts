/** Checks S21 to S35 after every turn, for the partitions that the turn changed. */
import { invariant, type NodeId } from "@vitrine/core";
import { METADATA_LOG, type LogKey, type PartitionLog } from "@vitrine/storage/log";
import type { SimNode } from "../cluster/sim-node.ts";
import { batchesOf } from "./ledger.ts";
import type { Image, PartitionImage, World } from "./world.ts";

/** The checking progress for one log in one incarnation of a node. */
interface Watch {
  readonly incarnation: number;
  comparedTo: number;
  leading: { readonly epoch: number; highWatermark: number } | null;
}

export class PartitionRules {
  readonly #world: World;
  readonly #onMetadataCommitted: (end: number) => void;
  readonly #watches = new Map<NodeId, Map<LogKey, Watch>>();
  readonly #leaders = new Map<string, NodeId>();
  /** Each node's image before its last turn. Within the turn, its leaders pass through all intermediate states. */
  readonly #imageBefore = new Map<NodeId, Image>();

  constructor(world: World, onMetadataCommitted: (end: number) => void) {
    this.#world = world;
    this.#onMetadataCommitted = onMetadataCommitted;
  }

  check(node: SimNode): void {
    const { broker, store } = node;
    if (!broker || !store) return;
    const image = broker.image;
    const isNewer = image.offset > (this.#world.newest?.offset ?? -1);
    if (isNewer) this.#world.newest = image;
    for (const [key, log] of store.logs) this.#compare(node, key, log);
    for (const led of broker.observer.partitions()) {
      const topic = image.topicsByName.get(led.topic);
      if (topic) this.#leader(node, `${topic.id}-${led.partition}` as LogKey, led);
    }
    this.#imageBefore.set(node.id, image);
    if (isNewer) for (const { key, partition } of this.#world.partitions()) this.checkEligibleReplicas(key, partition);
  }

  /** S23, S25, S32, S33: every replica matches the ledger below its high watermark. */
  #compare(node: SimNode, key: LogKey, log: PartitionLog): void {
    const watch = this.#watch(node, key);
    if (log.highWatermark <= watch.comparedTo) return;
    const ledger = this.#world.ledger(key);
    ledger.noteLogStart(log.logStartOffset);
    const from = Math.max(watch.comparedTo, log.logStartOffset);
    const batches = batchesOf({ store: node.store!, disk: node.options.disk }, key, from, log.highWatermark);
    let grew = false;
    for (const batch of batches) grew = ledger.committed(batch, `node ${node.id}`) || grew;
    watch.comparedTo = log.highWatermark;
    if (!grew) return;
    if (key === METADATA_LOG) this.#onMetadataCommitted(ledger.end);
    else {
      const found = [...this.#world.partitions()].find((entry) => entry.key === key);
      if (found) this.checkEligibleReplicas(key, found.partition);
    }
  }

  #leader(
    node: SimNode,
    key: LogKey,
    led: {
      topic: string;
      partition: number;
      leaderEpoch: number;
      highWatermark: number;
      isr: readonly NodeId[];
    },
  ): void {
    const name = `${led.topic}-${led.partition}`;
    const term = `${key}@${led.leaderEpoch}`;
    const known = this.#leaders.get(term);
    if (known === undefined) this.#leaders.set(term, node.id);
    else invariant(known === node.id, `S35 ${name} has leaders ${known} and ${node.id} in epoch ${led.leaderEpoch}`);
    const watch = this.#watch(node, key);
    const before = watch.leading?.epoch === led.leaderEpoch ? watch.leading : null;
    if (before) {
      invariant(
        led.highWatermark >= before.highWatermark,
        `S31 leader ${node.id} of ${name} lowered its high watermark to ${led.highWatermark}`,
      );
      if (led.highWatermark > before.highWatermark) this.#mayAdvance(node, name, key, led.isr.length);
    }
    watch.leading = { epoch: led.leaderEpoch, highWatermark: led.highWatermark };
  }

  /**
   * S30: the high watermark must not advance while the ISR is below min.insync.replicas, according to both the leader
   * and the metadata. The leader's view matters because an AlterPartition response can arrive before its metadata
   * record.
   */
  #mayAdvance(node: SimNode, name: string, key: LogKey, ledIsrSize: number): void {
    const own = partitionIn(node.broker!.image, key);
    const before = this.#imageBefore.get(node.id);
    const was = before && partitionIn(before, key);
    // After two changes in one turn, the leader's intermediate state cannot be observed.
    if (own && was && own.partitionEpoch - was.partitionEpoch > 1) return;
    const newest = this.#world.newest && partitionIn(this.#world.newest, key);
    const size = Math.max(ledIsrSize, own?.isr.length ?? 0, was?.isr.length ?? 0, newest?.isr.length ?? 0);
    invariant(
      size >= this.#world.minInsyncReplicas,
      `S30 leader ${node.id} of ${name} advanced its high watermark with ${size} in-sync replicas; ` +
        `min.insync.replicas is ${this.#world.minInsyncReplicas}`,
    );
  }

  /** S21, S22, S26: every ISR and ELR member has all committed records on disk, whether or not it is running. */
  checkEligibleReplicas(key: LogKey, partition: PartitionImage): void {
    const ledger = this.#world.ledger(key);
    for (const id of [...partition.isr, ...partition.elr]) {
      if (this.#world.hasUnreportedLoss(id)) continue;
      const durable = this.#world.durableEnd(id, key);
      invariant(
        durable >= ledger.end,
        `S22 node ${id} is eligible to lead ${ledger.name}, but its disk ends at ${durable} and ${ledger.end} was committed`,
      );
      const node = this.#world.cluster.node(id);
      const log = node?.store?.logs.get(key);
      if (log)
        invariant(
          log.logEndOffset >= ledger.end,
          `S21 node ${id} is eligible to lead ${ledger.name}, but its log ends at ${log.logEndOffset} of ${ledger.end}`,
        );
    }
  }

  #watch(node: SimNode, key: LogKey): Watch {
    const ofNode = this.#watches.getOrInsertComputed(node.id, () => new Map());
    let watch = ofNode.get(key);
    if (!watch || watch.incarnation !== node.incarnation) {
      watch = { incarnation: node.incarnation, comparedTo: 0, leading: null };
      ofNode.set(key, watch);
    }
    return watch;
  }
}

function partitionIn(image: Image, key: LogKey): PartitionImage | undefined {
  for (const topic of image.topicsById.values())
    if (key.startsWith(topic.id)) return topic.partitions.get(Number(key.slice(topic.id.length + 1)));
  return undefined;
}
