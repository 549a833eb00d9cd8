/**
 * Maps each connector and task to a slot, a partition of the offsets topic. The worker that is assigned the partition
 * runs the work (CN11).
 */
import { murmur2 } from "@vitrine/protocol/types";

const encoder = new TextEncoder();

/** `task` null: the connector itself. */
export function slotOf(connector: string, task: number | null, slots: number): number {
  const hash = murmur2(encoder.encode(connector)) & 0x7fff_ffff;
  return ((hash % slots) + (task === null ? 0 : task + 1)) % slots;
}
