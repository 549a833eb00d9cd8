/** The space that each broker's disk has for new replicas, after its reserve and the copies in progress. Pure. */
import { diskSpaceText, partitionKey } from "@vitrine/core";
import type { PlacedPartition } from "./broker-load.ts";
import type { BrokerSizes } from "./replica-sizes.ts";

type Replicated = PlacedPartition & { readonly leader: number; readonly isr: readonly number[] };

/** Brokers measure a disk that they share at different times. */
const SAME_DISK_BYTES = 64 * 2 ** 20;

/** The size at the leader, which is the source of the copy, or else at another in-sync replica. */
export function sizeOf({ topic, partition, leader, isr }: Replicated, sizes: ReadonlyMap<number, BrokerSizes>) {
  const found = [leader, ...isr].map((id) => sizes.get(id)?.replicas.get(partitionKey(topic, partition)));
  return found.find((size) => size !== undefined) ?? null;
}

export class DiskRoom {
  /** The brokers for which `fits` has returned false. */
  readonly avoided = new Set<number>();
  readonly #sizes: ReadonlyMap<number, BrokerSizes>;
  readonly #bytes = new Map<string, number>();
  readonly #disks = new Map<number, BrokerSizes & { freeBytes: number; incomingBytes: number }>();

  /** Old replicas are deleted only after the copy, so they free no space for the new ones. */
  constructor(partitions: readonly Replicated[], sizes: ReadonlyMap<number, BrokerSizes>) {
    this.#sizes = sizes;
    for (const [id, { freeBytes, ...own }] of sizes) {
      if (freeBytes === null) continue;
      const alike = this.#disks.values().filter(({ volume }) => volume !== undefined && volume === own.volume);
      const shared = alike.find((disk) => Math.abs(disk.freeBytes - freeBytes) <= SAME_DISK_BYTES);
      this.#disks.set(id, shared ?? { ...own, freeBytes, incomingBytes: 0 });
    }
    for (const one of partitions) {
      this.#bytes.set(partitionKey(one.topic, one.partition), sizeOf(one, sizes) ?? 0);
      for (const id of one.replicas) if (!one.isr.includes(id)) this.take(one, id);
    }
  }

  /** Negative if the copies would use the reserve, and infinite if the free space is unknown. */
  leftBytes(id: number): number {
    const disk = this.#disks.get(id);
    return disk === undefined ? Infinity : disk.freeBytes - (disk.reserveBytes ?? 0) - disk.incomingBytes;
  }

  fits(partition: PlacedPartition, id: number): boolean {
    if (this.#missingBytes(partition, id) <= this.leftBytes(id)) return true;
    this.avoided.add(id);
    return false;
  }

  take(partition: PlacedPartition, id: number): void {
    const disk = this.#disks.get(id);
    if (disk !== undefined) disk.incomingBytes += this.#missingBytes(partition, id);
  }

  describe(id: number): string {
    const { freeBytes, reserveBytes = 0, incomingBytes } = this.#disks.get(id)!;
    const incoming = incomingBytes > 0 ? `, ${diskSpaceText(incomingBytes)} to copy` : "";
    return `${diskSpaceText(freeBytes)} free, ${diskSpaceText(reserveBytes)} reserved${incoming}`;
  }

  #missingBytes({ topic, partition }: PlacedPartition, id: number): number {
    const key = partitionKey(topic, partition);
    return Math.max(0, (this.#bytes.get(key) ?? 0) - (this.#sizes.get(id)?.replicas.get(key) ?? 0));
  }
}
