/**
 * Damaged replicas and repair events in the live state. Both tables have rows of a key and a JSON document, which only
 * the gateway reads.
 */
import {
  countSpanOffsets,
  type LiveTables,
  nodeColumns,
  offsetSpanOf,
  type RepairEvent,
  type ReplicaDamage,
} from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { DamagedOffsets, NodeRepairs } from "../source.ts";

const RANGES_MAX = 20;
/** A broker repairs at start-up, before the gateway has connected, so its recent events are also rows. */
const EVENT_RETENTION_MS = 60_000;
export const RETAINED_EVENTS_MAX = 1_000;

export class DamageRows {
  readonly #tables: LiveTables;
  readonly #broker: NodeId;
  readonly #repairs: NodeRepairs;
  /** By event id, oldest first. */
  readonly #expiriesMs = new Map<string, number>();

  constructor(tables: LiveTables, broker: NodeId, repairs: NodeRepairs, onEvent: (event: RepairEvent) => void) {
    this.#tables = tables;
    this.#broker = broker;
    this.#repairs = repairs;
    repairs.events.listen(({ type: change, topic, partition: p, ranges }) => {
      const id = crypto.randomUUID();
      const event: RepairEvent = { type: "repair", id, change, topic, p, broker, ...offsetsOf(ranges) };
      tables.set("repair_events", id, [id, JSON.stringify(event)]);
      this.#expiriesMs.set(id, performance.now() + EVENT_RETENTION_MS);
      this.#expireEvents();
      onEvent(event);
    });
  }

  second(): void {
    this.#expireEvents();
    const broker = this.#broker;
    const byKey = Map.groupBy(this.#repairs.status(), ({ topic }) => `${broker}/${topic}`);
    for (const [key] of this.#tables.snapshot("damage", (_row, held) => !byKey.has(held)))
      this.#tables.remove("damage", String(key));
    for (const [key, replicas] of byKey) {
      const damage = replicas
        .toSorted((a, b) => a.partition - b.partition)
        .map(({ partition, state, ranges, unavailable }): ReplicaDamage => ({
          partition,
          broker,
          state,
          ...offsetsOf(ranges),
          unavailable: [...unavailable],
        }));
      this.#tables.set("damage", key, [key, JSON.stringify(damage)]);
    }
  }

  #expireEvents(): void {
    for (const [id, expiryMs] of this.#expiriesMs) {
      if (expiryMs > performance.now() && this.#expiriesMs.size <= RETAINED_EVENTS_MAX) return;
      this.#expiriesMs.delete(id);
      this.#tables.remove("repair_events", id);
    }
  }
}

export function topicDamage(tables: LiveTables, topic: string): ReplicaDamage[] {
  if (tables.size("damage") === 0) return [];
  return [...tables.rows("nodes")]
    .flatMap((node) => {
      const row = tables.get("damage", `${nodeColumns.get(node, "id")}/${topic}`);
      return row === undefined ? [] : (JSON.parse(String(row[1])) as ReplicaDamage[]);
    })
    .toSorted((a, b) => a.partition - b.partition || a.broker - b.broker);
}

function offsetsOf(ranges: DamagedOffsets["ranges"]): Pick<ReplicaDamage, "offsets" | "ranges"> {
  const spans = ranges.map(offsetSpanOf);
  return { offsets: countSpanOffsets(spans), ranges: spans.slice(0, RANGES_MAX) };
}
