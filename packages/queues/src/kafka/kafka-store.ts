/** Queue administration on Apache Kafka, which lacks some settings and has no conditional creation. */
import { throwProblem, withSideEffects } from "@vitrine/api";
import {
  type Admin,
  type Config,
  type ConfigChanges,
  KafkaError,
  type NewShareOffset,
  pollUntil,
  retry,
  waitAtMost,
} from "@vitrine/kafka-client";
import { CONFIG_OF, COPY_RECORD, QUEUE_CONFIGS, readConfigs, settingsOf, writeConfigs } from "../admin/settings.ts";
import type { QueueStore } from "../admin/store.ts";
import { readDeadLetterTopic, writeDeadLetterTopic } from "./dead-letter-setting.ts";
import { isOwnMember } from "./membership.ts";
import { openConsumers } from "./open-consumers.ts";
import { noStateTopic, unsupported } from "./problems.ts";

const INITIALIZE_MS = 20_000;
const LIST_MS = 3_000;
const STATE_TOPIC = "__share_group_state";
const STATE_REPLICAS = "share.coordinator.state.topic.replication.factor";
const DEAD_LETTER_TOPIC = CONFIG_OF.dead_letter_topic;
/** Kafka 4.2 has these only as broker configs, with the prefix "group.". */
const LIMITS = [CONFIG_OF.max_deliveries, CONFIG_OF.max_in_flight];
/** Why a setting is fixed, if the cluster has no group config for it. */
const FIXED_BECAUSE = [
  ["backoff_ms", "Apache Kafka cannot delay a job"],
  ["backoff_max_ms", "Apache Kafka cannot delay a job"],
  ["paused", "Apache Kafka cannot pause a share group"],
  ["max_deliveries", `before Apache Kafka 4.3 it is the broker setting group.${CONFIG_OF.max_deliveries}`],
  ["max_in_flight", `before Apache Kafka 4.3 it is the broker setting group.${CONFIG_OF.max_in_flight}`],
] as const;

/** What the gateway does with a job that fails. */
export interface FailurePolicy {
  readonly deliveriesMax: number;
  /** Null if there is none, or if the brokers write the dead letters (KIP-1191). */
  readonly deadLetterTopic: string | null;
}

export class KafkaStore implements QueueStore {
  readonly admin: Admin;

  constructor(admin: Admin) {
    this.admin = admin;
  }

  async readConfigs(queue: string): Promise<Config[]> {
    return this.#withDeadLetterTopic(queue, await this.#withLimits(await readConfigs(this.admin, queue)));
  }

  async listConfigs(queues: readonly string[]): Promise<Map<string, Config[]>> {
    const reads = Array.from(await this.admin.describeGroupConfigs(queues, QUEUE_CONFIGS), async ([queue, own]) => {
      const configs = await waitAtMost(LIST_MS, this.#withDeadLetterTopic(queue, own)).catch(() => null);
      return configs === null ? [] : [[queue, configs] as const];
    });
    return new Map((await Promise.all(reads)).flat());
  }

  async failurePolicy(queue: string): Promise<FailurePolicy> {
    const stored = await readDeadLetterTopic(this.admin, queue);
    if (stored === null) return { deliveriesMax: Infinity, deadLetterTopic: null };
    const settings = settingsOf(await this.#withLimits(await readConfigs(this.admin, queue)));
    return {
      deliveriesMax: settings.max_deliveries,
      deadLetterTopic: settings.dead_letter_topic === null ? stored : null,
    };
  }

  async validateConfigs(queue: string, changes: ConfigChanges): Promise<void> {
    await writeConfigs(this.admin, queue, await this.#groupChanges(queue, changes), { validateOnly: true });
  }

  async writeConfigs(queue: string, changes: ConfigChanges, topics: readonly string[]): Promise<void> {
    const deadLetterTopic = new Map(changes).get(DEAD_LETTER_TOPIC);
    if (typeof deadLetterTopic === "string" && topics.length === 0)
      throwProblem(
        unsupported(
          `queue ${queue} has no topic, so Apache Kafka cannot store its dead_letter_topic`,
          "set both with PUT",
        ),
      );
    const groupChanges = await this.#groupChanges(queue, changes);
    await writeConfigs(this.admin, queue, groupChanges);
    if (deadLetterTopic !== undefined)
      await withSideEffects(
        groupChanges.length > 0 ? "applied" : "none",
        writeDeadLetterTopic(this.admin, queue, deadLetterTopic, topics),
      );
    for (const consumer of openConsumers.of(this.admin.engine, queue)) consumer.forgetSettings();
  }

  /**
   * Fails if there are too few brokers for the share state topic. Kafka itself only logs that, and delivers nothing
   * (QK2).
   */
  async checkStateTopic(queue: string): Promise<void> {
    const { engine } = this.admin;
    if (engine.topic(STATE_TOPIC) !== undefined) return;
    const replicas = Number((await this.admin.brokerConfigs([STATE_REPLICAS])).get(STATE_REPLICAS)?.value);
    const { length } = engine.brokers();
    if (replicas > length)
      throwProblem(noStateTopic(queue, `the topic needs ${replicas} brokers, and the cluster has ${length}`));
  }

  async initialize(queue: string, offsets: readonly NewShareOffset[]): Promise<void> {
    const exists = async () => (await this.admin.shareOffsets(queue)).length > 0 || null;
    const create = async () => (await exists()) ?? this.admin.alterShareOffsets(queue, offsets);
    // Consumers of a deleted topic would prevent the change.
    const orphans = openConsumers.of(this.admin.engine, queue).filter(({ hasTopic }) => !hasTopic);
    await Promise.all(orphans.map((consumer) => consumer.close()));
    try {
      await retry(create, { timeoutMs: INITIALIZE_MS });
    } catch (error) {
      if (error instanceof KafkaError && error.failure.retriable)
        throwProblem(noStateTopic(queue, error.failure.message));
      // A gateway joins before it delivers, so a concurrent creation cannot reset a queue that is in use.
      if (!hasMembers(error) || !(await exists())) throw error;
    }
    // The coordinator lists the offsets only after it has responded.
    if ((await pollUntil(exists, { timeoutMs: INITIALIZE_MS })) === null)
      throwProblem(noStateTopic(queue, "its start offsets were not initialized"));
  }

  /** The first attempt lets the cluster authorize the caller before any session is closed (QK10). */
  async whileEmpty<Result>(queue: string, change: () => Promise<Result>): Promise<Result> {
    try {
      return await change();
    } catch (error) {
      if (!hasMembers(error) || (await hasOtherMembers(this.admin, queue))) throw error;
      return withSideEffects("applied", openConsumers.whileClosed(this.admin.engine, queue, change));
    }
  }

  /** The changes that are group configs in this cluster. Fails for a fixed setting, unless it has that value (QK9). */
  async #groupChanges(queue: string, changes: ConfigChanges): Promise<ConfigChanges> {
    const own = await readConfigs(this.admin, queue);
    const current = settingsOf(await this.#withLimits(own));
    const values = new Map(changes);
    for (const [field, reason] of FIXED_BECAUSE) {
      const value = values.get(CONFIG_OF[field]);
      if (value === undefined || own.some(({ name }) => name === CONFIG_OF[field])) continue;
      if (value !== String(current[field]))
        throwProblem(unsupported(`${field} cannot be ${value}: ${reason}`, `omit ${field}`));
      values.delete(CONFIG_OF[field]);
    }
    if (current.dead_letter_topic === null) for (const name of [DEAD_LETTER_TOPIC, COPY_RECORD]) values.delete(name);
    return [...values];
  }

  async #withLimits(configs: readonly Config[]): Promise<Config[]> {
    const missing = LIMITS.filter((limit) => !configs.some(({ name }) => name === limit));
    if (missing.length === 0) return [...configs];
    const values = await this.admin.brokerConfigs(missing.map((name) => `group.${name}`));
    return [
      ...configs,
      ...missing.map((name) => configOf(name, values.get(`group.${name}`)?.value ?? null, "DEFAULT_CONFIG")),
    ];
  }

  async #withDeadLetterTopic(queue: string, configs: readonly Config[]): Promise<Config[]> {
    const value = settingsOf(configs).dead_letter_topic ?? (await readDeadLetterTopic(this.admin, queue));
    const others = configs.filter(({ name }) => name !== DEAD_LETTER_TOPIC);
    return value === null ? others : [...others, configOf(DEAD_LETTER_TOPIC, value, "DYNAMIC_GROUP_CONFIG")];
  }
}

/** Whether the group has members outside this process. */
export async function hasOtherMembers(admin: Admin, queue: string): Promise<boolean> {
  const members = (await admin.findShareGroup(queue))?.members ?? [];
  return members.some(({ memberId }) => !isOwnMember(memberId));
}

function hasMembers(error: unknown): boolean {
  return error instanceof KafkaError && error.failure.error === "NON_EMPTY_GROUP";
}

function configOf(name: string, value: string | null, source: Config["source"]): Config {
  return {
    name,
    value,
    source,
    type: "string",
    isReadOnly: false,
    isSensitive: false,
    documentation: null,
    synonyms: [],
  };
}
