/**
 * Damages partition data on the simulated disks. Any number of disks can be damaged at once, but one good copy of
 * every committed batch always remains, so any loss is a bug (S80).
 */
import { Offset } from "@vitrine/core";
import { type LogKey, type OffsetRange, rangesWithin, type StoredLog, withRange } from "@vitrine/storage/log";
import type { World } from "../checkers/world.ts";
import type { VirtualTime } from "../cluster/scheduler.ts";
import type { SimNode } from "../cluster/sim-node.ts";
import type { SeededRandom } from "../seeded-random.ts";

export type FileDamageKind = "bit-flips" | "old-file-missing" | "newest-file-missing" | "stale-file";

const SCRUB_INTERVAL_MS = [50, 700] as const;

export interface DamagePorts {
  readonly world: World;
  readonly time: VirtualTime;
  readonly rng: SeededRandom;
  readonly trace: (line: string) => void;
  readonly crash: (node: SimNode, downMs: number) => void;
  readonly isHealed: () => boolean;
}

export class DamagedFiles {
  /** The logs that were damaged in this run, counted once per fault. */
  count = 0;
  readonly #ports: DamagePorts;

  constructor(ports: DamagePorts) {
    this.#ports = ports;
  }

  inject(kind: FileDamageKind): void {
    const { world, rng } = this.#ports;
    const node = rng.pick(world.cluster.brokers);
    if (kind === "bit-flips") for (const each of world.cluster.brokers) this.#flipBits(each);
    else if (kind === "old-file-missing") this.#loseOldFile(node);
    else if (kind === "stale-file") this.#rollBackLater(node);
    else this.#rollBack(node, new Map(this.#someLogs(node).map(({ descriptor }) => [descriptor.key, null])));
  }

  #flipBits(node: SimNode): void {
    for (const log of this.#someLogs(node)) this.#damage(node, log, this.#ports.rng.below(log.batches.length), 1);
    this.#scrubLater(node);
  }

  #loseOldFile(node: SimNode): void {
    const { rng, crash } = this.#ports;
    crash(node, rng.between(20, 400));
    for (const log of this.#someLogs(node)) {
      const first = rng.percent(50) ? 0 : rng.below(log.batches.length);
      if (this.#damage(node, log, first, 1 + rng.below(log.batches.length - first)))
        node.options.disk.logsWithMissingFile.add(log.descriptor.key);
    }
  }

  #damage(node: SimNode, log: StoredLog, firstBatch: number, batches: number): boolean {
    const from = log.batches[firstBatch]!.meta.baseOffset;
    const upTo = Offset(log.batches[firstBatch + batches - 1]!.meta.lastOffset + 1);
    const { world, trace } = this.#ports;
    const { key } = log.descriptor;
    if (upTo > world.ledger(key).end || !this.#hasOtherCopy(node, key, { from, upTo })) return false;
    log.damaged = withRange(log.damaged, { from, upTo });
    this.count++;
    trace(`${node.id} cannot read [${from}, ${upTo}) of ${world.nameOf(key)}`);
    return true;
  }

  #rollBackLater(node: SimNode): void {
    const { time, rng, isHealed } = this.#ports;
    const copies = this.#someLogs(node).map((log) => ({
      ...log,
      batches: [...log.batches],
      producers: new Map(log.producers),
    }));
    time.after(rng.between(20, 800), () => {
      if (!isHealed()) this.#rollBack(node, new Map(copies.map((log) => [log.descriptor.key, log])));
    });
  }

  /** Replaces logs with their earlier states; null removes one. The node detects that it has lost commits. */
  #rollBack(node: SimNode, earlier: ReadonlyMap<LogKey, StoredLog | null>): void {
    const { world, rng, crash, trace } = this.#ports;
    const { disk } = node.options;
    crash(node, rng.between(20, 400));
    for (const [key, log] of earlier) {
      const end = { from: log?.highWatermark ?? Offset(0), upTo: Offset(world.ledger(key).end) };
      if (![...(log?.damaged ?? []), end].every((range) => this.#hasOtherCopy(node, key, range))) continue;
      if (log) disk.logs.set(key, log);
      else disk.logs.delete(key);
      disk.losses.add("records");
      world.rolledBack.add(node.id);
      this.count++;
      trace(`${world.nameOf(key)} on ${node.id} is rolled back to ${log?.logEndOffset ?? "nothing"}`);
    }
    this.#scrubLater(node);
  }

  /** Whether each committed batch of the range is readable on another disk. */
  #hasOtherCopy(node: SimNode, key: LogKey, { from, upTo }: OffsetRange): boolean {
    const { world } = this.#ports;
    const others = world.cluster.brokers.flatMap((other) =>
      other === node ? [] : (other.options.disk.logs.get(key) ?? []),
    );
    const entries = world.ledger(key).entries.filter(({ end }) => end > from && end <= upTo);
    return entries.every(({ baseOffset, end, epoch }) =>
      others.some(
        (log) =>
          log.logEndOffset >= end &&
          rangesWithin(log.damaged, baseOffset, end).length === 0 &&
          log.epochs.findLast(({ startOffset }) => startOffset <= baseOffset)?.epoch === epoch,
      ),
    );
  }

  /** The logs that share the damaged file. */
  #someLogs(node: SimNode): StoredLog[] {
    const { world, rng } = this.#ports;
    const logs = [...world.partitions()].flatMap(({ key }) => node.options.disk.logs.get(key) ?? []);
    return logs.filter((log) => log.batches.length > 0 && rng.percent(70));
  }

  #scrubLater(node: SimNode): void {
    const { time, rng } = this.#ports;
    const { disk } = node.options;
    if (!disk.isDamaged) return;
    time.after(rng.between(...SCRUB_INTERVAL_MS), () => {
      disk.scrub();
      this.#scrubLater(node);
    });
  }
}
