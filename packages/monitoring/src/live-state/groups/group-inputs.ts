/** Detects changes in what a group's status depends on, besides the group itself and the time. */
import { isDeepStrictEqual } from "node:util";
import { isUnavailable, type LiveTables, nodeColumns, partitionColumns } from "@vitrine/api";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";

interface SeenTopic {
  config: TopicInfo["config"] | undefined;
  /** The sum of each partition's offsets. Its row also changes with rates and replicas, which concern no group. */
  readonly sums: number[];
}

export class GroupInputs {
  readonly #tables: LiveTables;
  readonly #engine: Engine;
  readonly #topics = new Map<string, SeenTopic>();
  #version = 0;
  #metadataOffset = -1;
  #coordinators = "";

  constructor(tables: LiveTables, engine: Engine) {
    this.#tables = tables;
    this.#engine = engine;
  }

  get mayHaveChanged(): boolean {
    return (
      this.#tables.tableVersion("partitions") > this.#version || this.#tables.tableVersion("nodes") > this.#version
    );
  }

  /** The topics whose offsets or configs have changed since the last call, or "all" if a coordinator has. */
  takeChanged(): ReadonlySet<string> | "all" {
    const topics = new Set([...this.#movedTopics(), ...this.#reconfiguredTopics()]);
    const before = this.#coordinators;
    const unavailable = this.#tables.snapshot("nodes", (row) => isUnavailable(nodeColumns.get(row, "state")));
    this.#coordinators = JSON.stringify([
      unavailable.map((row) => nodeColumns.get(row, "id")).toSorted((a, b) => a - b),
      this.#engine.topic("__consumer_offsets")?.partitions.map(({ leader }) => leader),
    ]);
    return this.#coordinators === before ? topics : "all";
  }

  *#movedTopics(): Generator<string> {
    const changes = this.#tables.changesSince("partitions", this.#version);
    this.#version = this.#tables.version;
    for (const row of changes === "lost" ? this.#tables.rows("partitions") : changes.rows) {
      const [name, partition] = [partitionColumns.get(row, "topic"), partitionColumns.get(row, "p")];
      const sum =
        partitionColumns.get(row, "log_start") + partitionColumns.get(row, "lso") + partitionColumns.get(row, "hw");
      const seen = this.#topics.get(name) ?? { config: this.#engine.topic(name)?.config, sums: [] };
      if (seen.sums[partition] === sum) continue;
      seen.sums[partition] = sum;
      this.#topics.set(name, seen);
      yield name;
    }
  }

  *#reconfiguredTopics(): Generator<string> {
    const { offset } = this.#engine.metadataPosition();
    if (offset === this.#metadataOffset) return;
    this.#metadataOffset = offset;
    for (const [name, seen] of this.#topics) {
      const config = this.#engine.topic(name)?.config;
      if (!isDeepStrictEqual(config, seen.config)) yield name;
      seen.config = config;
      if (config === undefined) this.#topics.delete(name);
    }
  }
}
