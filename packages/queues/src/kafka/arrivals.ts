/**
 * Reports new records with ordinary fetches at the log ends (QK5). A waiting ShareFetch would block its session's
 * acknowledgements, and several leaders would each acquire jobs for the same receive.
 */
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, fetchFromLeader, LATEST, sleep } from "@vitrine/kafka-client";
import type { SourcePartition } from "../native/leader-call.ts";

const WAIT_MS = 5_000;
const ERROR_PAUSE_MS = 1_000;

export class Arrivals {
  readonly #engine: Engine;
  readonly #onChange: () => void;
  readonly #watched = new Set<string>();

  constructor(engine: Engine, onChange: () => void) {
    this.#engine = engine;
    this.#onChange = onChange;
  }

  /** Starts one wait for each leader and topic that has none. */
  watch(partitions: readonly SourcePartition[]): void {
    for (const [key, run] of Map.groupBy(partitions, ({ leader, topicId }) => `${leader}/${topicId}`)) {
      if (this.#watched.has(key)) continue;
      this.#watched.add(key);
      void this.#wait(run)
        .catch(() => false)
        .then(async (isServed) => {
          if (!isServed) await sleep(ERROR_PAUSE_MS);
          this.#watched.delete(key);
          this.#onChange();
        });
    }
  }

  async #wait(run: readonly SourcePartition[]): Promise<boolean> {
    const { leader, topicId } = run[0]!;
    const topic = this.#engine.topicById(topicId);
    if (topic === undefined || leader === -1) return false;
    const partitions = run.map(({ partition }) => partition);
    const isolation = "committed";
    const ends = await new Admin(this.#engine).listOffsets(topic, {
      partitions,
      timestamp: LATEST,
      isolation,
      timeoutMs: WAIT_MS,
    });
    if (ends.values().some(({ error }) => error !== "NONE")) return false;
    // Records may have arrived since the last acquisition.
    this.#onChange();
    const positions = new Map(Array.from(ends, ([partition, { offset }]) => [partition, { offset, epoch: -1 }]));
    const plan = { topic, leader, positions, waitMs: WAIT_MS, bytes: 1, recordsMax: 1, isolation } as const;
    const outcome = await fetchFromLeader(this.#engine, plan);
    return outcome.ok && outcome.chunks.every(({ error }) => error === "NONE");
  }
}
