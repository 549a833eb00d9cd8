/** Relaxes a setting of a copy when a batch needs it. Notes the original first, so that any run can restore it. */
import type { NewRecord } from "@vitrine/kafka-client";
import type { Cluster, Topic } from "./cluster.ts";
import { formatOriginals, type OriginalSettings, parseOriginals } from "./note-format.ts";
import type { Notes } from "./notes.ts";
import { settingsToRelax } from "./topic-settings.ts";

export class RelaxedSettings {
  readonly #target: Cluster;
  readonly #notes: Notes;
  readonly #copy: Topic;
  readonly #effective: Map<string, string>;
  readonly #originals: Map<string, string | null>;
  /** Partitions are copied concurrently, but share the settings. */
  #queue: Promise<void> = Promise.resolve();

  constructor(target: Cluster, notes: Notes, copy: Topic, originals: OriginalSettings = new Map()) {
    this.#target = target;
    this.#notes = notes;
    this.#copy = copy;
    this.#effective = new Map(copy.effective);
    this.#originals = new Map(originals);
  }

  /** Restores what an interrupted run left relaxed. False if there was nothing to restore. */
  static restoreLeftovers(target: Cluster, notes: Notes, copy: Topic): Promise<boolean> {
    const originals = parseOriginals(notes.get("settings", firstPartition(copy))?.text ?? "");
    return new RelaxedSettings(target, notes, copy, originals).restore();
  }

  allow(records: readonly NewRecord[]): Promise<void> {
    this.#queue = this.#queue.then(async () => {
      const changes = settingsToRelax(records, this.#effective, Date.now());
      if (changes.length === 0) return;
      for (const [name] of changes) this.#originals.set(name, this.#copy.overrides.get(name) ?? null);
      await this.#note();
      await this.#target.alterSettings(this.#copy.name, changes);
      for (const [name, value] of changes) this.#effective.set(name, value!);
    });
    return this.#queue;
  }

  async restore(): Promise<boolean> {
    if (this.#originals.size === 0) return false;
    await this.#target.alterSettings(this.#copy.name, [...this.#originals]);
    this.#originals.clear();
    await this.#note();
    return true;
  }

  /** The note concerns the copy alone, whichever source topic it came from. */
  #note(): Promise<void> {
    const to = firstPartition(this.#copy);
    return this.#notes.write("settings", [{ from: to, to, text: formatOriginals(this.#originals), offset: 0 }]);
  }
}

const firstPartition = ({ name, id }: Topic) => ({ topic: name, topicId: id, partition: 0 });
