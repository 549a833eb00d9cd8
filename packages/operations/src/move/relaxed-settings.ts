/**
 * Relaxes a setting of the copy when a batch needs it. Checkpoints the original first, so that any run can restore it.
 */
import type { NewRecord } from "@vitrine/kafka-client";
import type { Cluster, Topic } from "./cluster.ts";
import { formatOriginals, type OriginalSettings, parseOriginals } from "./checkpoint-format.ts";
import type { Checkpoints } from "./checkpoints.ts";
import { settingsToRelax } from "./topic-settings.ts";

export class RelaxedSettings {
  readonly #target: Cluster;
  readonly #checkpoints: Checkpoints;
  readonly #copy: Topic;
  readonly #effective: Map<string, string>;
  readonly #originals: Map<string, string | null>;
  /** Partitions are copied concurrently, but share the settings. */
  #queue: Promise<void> = Promise.resolve();

  constructor(target: Cluster, checkpoints: Checkpoints, copy: Topic, originals: OriginalSettings = new Map()) {
    this.#target = target;
    this.#checkpoints = checkpoints;
    this.#copy = copy;
    this.#effective = new Map(copy.effective);
    this.#originals = new Map(originals);
  }

  /** Restores what an interrupted run left relaxed. False if there was nothing to restore. */
  static restoreLeftovers(target: Cluster, checkpoints: Checkpoints, copy: Topic): Promise<boolean> {
    const originals = parseOriginals(checkpoints.get("settings", firstPartition(copy))?.text ?? "");
    return new RelaxedSettings(target, checkpoints, copy, originals).restore();
  }

  allow(records: readonly NewRecord[]): Promise<void> {
    this.#queue = this.#queue.then(async () => {
      const changes = settingsToRelax(records, this.#effective, Date.now());
      if (changes.length === 0) return;
      for (const [name] of changes) this.#originals.set(name, this.#copy.overrides.get(name) ?? null);
      await this.#saveOriginals();
      await this.#target.alterSettings(this.#copy.name, changes);
      for (const [name, value] of changes) this.#effective.set(name, value!);
    });
    return this.#queue;
  }

  async restore(): Promise<boolean> {
    if (this.#originals.size === 0) return false;
    await this.#target.alterSettings(this.#copy.name, [...this.#originals]);
    this.#originals.clear();
    await this.#saveOriginals();
    return true;
  }

  /** The checkpoint concerns the copy alone, whichever source topic it came from. */
  #saveOriginals(): Promise<void> {
    const to = firstPartition(this.#copy);
    return this.#checkpoints.write("settings", [{ from: to, to, text: formatOriginals(this.#originals), offset: 0 }]);
  }
}

const firstPartition = ({ name, id }: Topic) => ({ topic: name, topicId: id, partition: 0 });
