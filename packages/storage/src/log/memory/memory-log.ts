import type { Uuid } from "@vitrine/core";
import { emptyDisk, MemoryDisk, type DurableState, type MemoryDiskOptions } from "./memory-disk.ts";
import { QueuedStore, type QueuedStoreOptions } from "../store/queued-store.ts";

/**
 * An in-memory LogStore that exposes its disk. It serves tests and, in `auto` mode, nodes that persist nothing (the
 * gateway).
 */
export class MemoryLogStore extends QueuedStore {
  readonly disk: MemoryDisk;

  constructor(from: Uuid | DurableState, options: MemoryDiskOptions & QueuedStoreOptions = {}) {
    const disk = new MemoryDisk(typeof from === "string" ? emptyDisk(from) : from, options);
    super(disk, options);
    this.disk = disk;
  }
}
