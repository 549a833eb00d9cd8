/** Compares the discards that the controller has recorded with the writers' history, at the end of a run. */
import { invariant } from "@vitrine/core";
import { readRecords } from "@vitrine/protocol";
import type { LogKey } from "@vitrine/storage/log";
import type { SendOp } from "../history.ts";
import type { World } from "./world.ts";

const decoder = new TextDecoder();

export class DiscardRules {
  /** Records that were acknowledged with acks=1 and then lost, and that a discard covers. */
  coveredRecords = 0;
  readonly #world: World;
  /** A replica that a reassignment removes is deleted without a truncation, so it reports nothing. */
  readonly #reassigned = new Set<LogKey>();
  readonly #replicas = new Map<LogKey, readonly number[]>();

  constructor(world: World) {
    this.#world = world;
  }

  onImage(): void {
    for (const { key, partition } of this.#world.partitions()) {
      if (this.#replicas.get(key)?.some((id) => !partition.replicas.includes(id))) this.#reassigned.add(key);
      this.#replicas.set(key, partition.replicas);
    }
  }

  /** S113 and S114. A damaged or replaced disk may have lost the records together with their marks. */
  checkFinalState(sends: readonly SendOp[], hadDamage: boolean): void {
    const weakSends = Map.groupBy(
      sends.filter(({ acks }) => acks !== "all"),
      ({ key }) => key,
    );
    for (const { name, index, key } of this.#world.partitions()) {
      const label = `${name}-${index}`;
      const entry = this.#world.newest?.discards
        .values()
        .find(({ topicId, partition }) => `${topicId}-${partition}` === key);
      const reported = entry?.discards.filter(({ acknowledged }) => acknowledged > 0) ?? [];
      const weak = weakSends.get(label) ?? [];
      invariant(
        reported.length === 0 || weak.length > 0,
        `S114 ${label} had only acks=all writes, but reports ${JSON.stringify(reported)}`,
      );
      if (hadDamage || this.#reassigned.has(key) || weak.length === 0) continue;
      const committed = this.#committedValues(key);
      const lost = weak.filter(({ outcome, offset, value }) => outcome === "ok" && committed.get(offset!) !== value);
      for (const { offset, value } of lost)
        invariant(
          reported.some(({ fromOffset, toOffset }) => fromOffset <= offset! && offset! < toOffset),
          `S113 ${value} was acknowledged at ${label}:${offset} and is lost, but no discard covers it`,
        );
      const count = reported.reduce((sum, { acknowledged }) => sum + acknowledged, 0);
      invariant(count >= lost.length, `S113 ${label} lost ${lost.length} acknowledged records, but reports ${count}`);
      this.coveredRecords += lost.length;
    }
  }

  #committedValues(key: LogKey): Map<number, string> {
    const records = this.#world.ledger(key).entries.flatMap(({ bytes }) => readRecords(bytes));
    return new Map(records.map(({ offset, value }) => [offset, decoder.decode(value ?? undefined)]));
  }
}
