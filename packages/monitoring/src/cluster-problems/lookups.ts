/** The requests that confirm a suspected problem. Without suspects, only the releases are polled. */
import { expectedProblem } from "@vitrine/api";
import { type ContainedErrors, partitionKey } from "@vitrine/core";
import { Admin, CommittedTimes, readReleases, type Releases } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { partitionProducers } from "@vitrine/operations";
import { nextOffset, type Wait } from "./rules/wait.ts";
import { ReadBackoff } from "./rules/read-backoff.ts";
import type { Hold } from "./rules/transaction-rules.ts";

const RECORDS_PER_ROUND = 200;
const TRANSACTIONS_PER_ROUND = 10;
const REASSIGNMENTS_INTERVAL_MS = 3_000;
const RELEASES_INTERVAL_MS = 30_000;
const DEFAULTS_INTERVAL_MS = 60_000;
const RETENTION_CONFIGS = ["retention.ms", "retention.bytes", "cleanup.policy"];

export class Lookups {
  /** The replicas that reassignments are adding, by partition key. */
  adding: ReadonlyMap<string, readonly number[]> = new Map();
  releases: Releases | null = null;
  readonly topicDefaults = new Map<string, string>();
  readonly #admin: Admin;
  readonly #errors: ContainedErrors;
  readonly #dueMs = new Map<string, number>();
  readonly #backoff = new ReadBackoff();
  #round = 0;

  constructor(engine: Engine, errors: ContainedErrors) {
    this.#admin = new Admin(engine);
    this.#errors = errors;
  }

  pollReleases(): void {
    this.#start("releases", RELEASES_INTERVAL_MS, async () => (this.releases = await readReleases(this.#admin.engine)));
  }

  reassignments(): void {
    this.#start("reassignments", REASSIGNMENTS_INTERVAL_MS, async () => {
      const moves = await this.#admin.listReassignments();
      this.adding = new Map(moves.map(({ topic, partition, adding }) => [partitionKey(topic, partition), adding]));
    });
  }

  nextRecords(all: readonly Wait[]): void {
    const waits = all.filter((wait) => this.#backoff.isDue(this.#backoffKey(wait), performance.now()));
    if (waits.length === 0) return;
    this.#start("topic defaults", DEFAULTS_INTERVAL_MS, () => this.#readDefaults());
    this.#start("next records", 0, async () => {
      // In rotation, so that partitions that cannot be read do not starve the others.
      const first = (this.#round++ % Math.ceil(waits.length / RECORDS_PER_ROUND)) * RECORDS_PER_ROUND;
      const queries = waits.slice(first, first + RECORDS_PER_ROUND).map((wait) => {
        const { topic, partition } = wait.at;
        return { wait, topic: topic.name, partition, offset: nextOffset(wait) };
      });
      const times = new CommittedTimes(this.#admin.engine, "committed");
      await times.read(queries);
      const results = new Map<string, boolean>();
      for (const query of queries) {
        const next = { offset: times.skipMarkers(query), timestampMs: times.known(query) };
        const key = this.#backoffKey(query.wait);
        query.wait.next = next;
        results.set(key, results.get(key) === true || next.timestampMs !== undefined || next.offset > query.offset);
      }
      this.#backoff.update(results, performance.now());
    });
  }

  transactions(holds: readonly Hold[]): void {
    if (holds.length === 0) return;
    this.#start("transactions", 0, () =>
      Promise.allSettled(
        holds.slice(0, TRANSACTIONS_PER_ROUND).map(async (hold) => {
          const topic = this.#admin.engine.topic(hold.at.topic);
          if (!topic) return;
          const { producers } = await partitionProducers(this.#admin, { topic, partition: hold.at.p }, "open");
          const oldest = producers.find(({ first_offset: first }) => first !== null && first <= hold.at.lso);
          if (oldest) hold.transactionalId = oldest.transactional_id;
        }),
      ),
    );
  }

  /** A new leader is asked at once. */
  #backoffKey({ at: { topic, partition } }: Wait): string {
    return `${partitionKey(topic.name, partition)}/${this.#admin.engine.topic(topic.name)?.partitions[partition]?.leaderEpoch}`;
  }

  /** A topic without an override reports the brokers' default, whichever of its synonyms sets it. */
  async #readDefaults(): Promise<void> {
    const topics = [...this.#admin.engine.topics()];
    for (const key of RETENTION_CONFIGS) {
      const name = topics.find(({ config, internal }) => !internal && !config.has(key))?.name;
      if (name === undefined) continue;
      const [config] = await this.#admin.describeConfigs({ type: "topic", name }, { names: [key] });
      if (config?.value && config.source !== "DYNAMIC_TOPIC_CONFIG") this.topicDefaults.set(key, config.value);
    }
  }

  /** Lookups of one name never overlap. One that fails is repeated for as long as its suspect remains. */
  #start(name: string, intervalMs: number, lookup: () => Promise<unknown>): void {
    if (performance.now() < (this.#dueMs.get(name) ?? 0)) return;
    this.#dueMs.set(name, Infinity);
    void lookup()
      .catch((error: unknown) => expectedProblem(error) ?? this.#errors.take("view", `the problems: ${name}`, error))
      .finally(() => this.#dueMs.set(name, performance.now() + intervalMs));
  }
}
