/** Checks every in-sync replica, whether or not it leads: what it would serve, and how much state it holds. */
import { invariant, isInternalTopic } from "@vitrine/core";
import { METADATA_LOG, type PartitionLog, type StoredLog } from "@vitrine/storage/log";
import type { Ledger } from "../checkers/ledger.ts";
import type { World } from "../checkers/world.ts";
import { checkView, committedIn, decodeBatch, withoutAborted } from "./reader-view.ts";

interface Replica {
  readonly label: string;
  readonly log: PartitionLog;
  readonly stored: StoredLog;
  readonly ledger: Ledger;
}

/** One sweep notices that a producer is idle, and a sweep on a later day removes it. */
const PRODUCER_CHECKS = 3;
/** The bytes between two snapshots and the records retained below one. Creating the cluster alone writes more. */
const METADATA_BYTES_MAX = 3_800;

export class ReplicaRules {
  readonly #world: World;
  /** For each check so far, the ledger's length by replica. */
  readonly #checks: ReadonlyMap<string, number>[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** S103: describes a replica that is not stable up to the committed end. */
  findUnstable(): string | null {
    for (const { label, log, ledger } of this.#replicas()) {
      if (log.highWatermark !== ledger.end || log.logEndOffset !== ledger.end)
        return `liveness: ${label} has committed ${log.highWatermark} of ${log.logEndOffset}, not ${ledger.end}`;
      if (log.lastStableOffset !== ledger.end)
        return `S103 the last stable offset of ${label} stays at ${log.lastStableOffset} of ${ledger.end}`;
    }
    return null;
  }

  /** S101, S102, S106. Call it once per active day, when all replicas are stable. */
  check(): void {
    const replicas = [...this.#replicas()];
    for (const replica of replicas) {
      const { label, stored, ledger } = replica;
      checkView(label, withoutAborted(stored.batches, stored.aborted), committedIn(ledger), stored.logStartOffset);
      this.#checkProducers(replica);
    }
    this.#checks.push(new Map(replicas.map(({ label, ledger }) => [label, ledger.entries.length])));
    for (const { id, store } of this.#world.cluster.nodes) {
      const sizeBytes = store?.logs.get(METADATA_LOG)?.sizeBytes ?? 0;
      invariant(sizeBytes <= METADATA_BYTES_MAX, `S106 the metadata log of node ${id} has grown to ${sizeBytes} bytes`);
    }
  }

  /** S107: describes state that should have expired. */
  findLeftover(): string | null {
    for (const { label, log, stored } of this.#replicas()) {
      const batches = stored.batches.map(decodeBatch);
      const records = batches.flatMap((batch) => batch.records);
      const epochs = new Set(stored.batches.map(({ meta }) => meta.leaderEpoch));
      const needed = neededMarkers(stored);
      const isUnneeded = ({ lastOffset }: { readonly lastOffset: number }) => !needed.has(lastOffset);
      const markers = batches.filter(({ marker }) => marker !== null);
      const empty = batches.filter((batch) => batch.records.length === 0 && batch.marker === null);
      const keys = new Set(records.map(({ key }) => key));
      const leftovers = [
        [Math.max(log.producers.size, stored.producers.size), "producers"],
        [stored.aborted.filter(isUnneeded).length, "aborted transactions"],
        [records.filter(({ value }) => value === null).length, "tombstones"],
        [markers.filter(isUnneeded).length, "markers of transactions without records"],
        [empty.length - epochs.size, "more empty batches than leader epochs"],
        [log.epochs.entries.slice(1, -1).filter(({ epoch }) => !epochs.has(epoch)).length, "epochs without a batch"],
        // One group and one transactional id stay in use.
        [isInternalTopic(log.descriptor.topicName) ? keys.size - 1 : 0, "keys of expired state"],
      ] as const;
      const found = leftovers.find(([count]) => count > 0);
      if (found) return `S107 ${label} still has ${found.join(" ")}`;
    }
    return null;
  }

  /** A replica that has caught up recently is exempt, because it has just seen the producers of old batches. */
  #checkProducers({ label, log, ledger }: Replica): void {
    const recent = this.#checks.slice(-PRODUCER_CHECKS).flatMap((lengths) => lengths.get(label) ?? []);
    if (recent.length < PRODUCER_CHECKS) return;
    const active = new Set(ledger.entries.slice(recent[0]).map((entry) => decodeBatch(entry).producerId));
    invariant(
      log.producers.size <= active.size,
      `S106 ${label} has ${log.producers.size} producers, but only ${active.size} have written recently`,
    );
  }

  *#replicas(): Iterable<Replica> {
    for (const { name, key, partition } of this.#world.partitions())
      for (const id of partition.isr) {
        const node = this.#world.cluster.node(id)!;
        const log = node.store?.logs.get(key);
        const stored = node.options.disk.logs.get(key);
        if (log && stored) yield { label: `replica ${id} of ${name}`, log, stored, ledger: this.#world.ledger(key) };
      }
  }
}

/**
 * The offsets of the markers that must stay: their transaction has committed records left, or the first batch of a
 * leader epoch. Compaction keeps that batch even if it is empty, and it opens the transaction on a new replica.
 */
function neededMarkers({ batches }: StoredLog): Set<number> {
  const withRecords = new Set<number>();
  const withEpochStart = new Set<number>();
  const needed = new Set<number>();
  for (const [at, batch] of batches.entries()) {
    const { producerId, lastOffset, marker, records } = decodeBatch(batch);
    if (batch.meta.isControl) {
      const isCommitted = withRecords.delete(producerId) && marker === "COMMIT";
      if (withEpochStart.delete(producerId) || isCommitted) needed.add(lastOffset);
    } else if (records.length > 0) withRecords.add(producerId);
    else if (batch.meta.leaderEpoch !== batches[at - 1]?.meta.leaderEpoch) withEpochStart.add(producerId);
  }
  return needed;
}
