/**
 * Sets Kafka's replication throttle (KIP-73) as Kafka's tools do: a rate on every broker and a list of throttled
 * replicas on each topic. The throttle is stored in configs, so the process that set it removes it once no reassignment
 * is in progress. Throttles that other tools have set stay.
 */
import { setTimeout } from "node:timers/promises";
import { rejectAs } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { Admin, Reassignment } from "@vitrine/kafka-client";

const RATES = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"] as const;
const LEADER_REPLICAS = "leader.replication.throttled.replicas";
const FOLLOWER_REPLICAS = "follower.replication.throttled.replicas";
const LISTS = [LEADER_REPLICAS, FOLLOWER_REPLICAS];

/** A longer list does not fit into a config. `*` then throttles every replica of the topic that is out of sync. */
const LIST_CHARS_MAX = 30_000;
/** Ends Vitrine's entries in a list, so that any server can tell them from those of other tools. It is no replica. */
const OWN_END = "2147483647:2147483647";
const POLL_INTERVAL_MS = 2_000;

/** The topics that list throttled replicas. */
export function throttledTopics(engine: Engine): string[] {
  return [...engine.topics()]
    .filter(({ config }) => config.has(LEADER_REPLICAS) || config.has(FOLLOWER_REPLICAS))
    .map(({ name }) => name)
    .toSorted();
}

export class ReplicationThrottle {
  readonly #admin: Admin;
  readonly #closing: AbortSignal;
  /** Requests that have set the throttle and have not started their reassignment yet. */
  #starting = 0;
  #isWatching = false;
  /** The values that a rate or `*` has replaced, by broker or topic and config. They cannot carry `OWN_END`. */
  readonly #replaced = new Map<string, string | null>();

  constructor(admin: Admin, closing: AbortSignal) {
    this.#admin = admin;
    this.#closing = closing;
  }

  /** Throttles these moves before `start` begins them, and until no reassignment is in progress. */
  async hold(moves: readonly Reassignment[], bytesPerSecond: number, start: () => Promise<void>): Promise<void> {
    const copied = moves.filter(({ adding }) => adding.length > 0);
    if (copied.length === 0) return start();
    this.#starting += 1;
    try {
      await this.#set(copied, bytesPerSecond);
      await start();
    } finally {
      this.#starting -= 1;
      void this.#clearWhenDone();
    }
  }

  async clear(whose: "own" | "all"): Promise<void> {
    const admin = this.#admin;
    const listed = () => (whose === "all" ? throttledTopics(admin.engine) : this.#ownTopics());
    const rest = (name: string, list: string) => (whose === "all" ? null : this.#foreign(name, list));
    const topics = listed().map((name) => throttledReplicas(name, (list) => rest(name, list)));
    if (whose === "own" && this.#starting > 0) return;
    if (topics.length === 0 && this.#replaced.size === 0) return;
    // If the earlier rate is unknown, as after a restart, the current one stays for the replicas that remain listed.
    const unknown = throttledTopics(admin.engine).some((name) => LISTS.some((list) => rest(name, list)))
      ? undefined
      : null;
    const replaced = new Map(whose === "own" ? this.#replaced : []);
    // A rate that remains on an unresponsive broker has no effect once no topic lists throttled replicas.
    await this.#setRates((key) => (replaced.has(key) ? replaced.get(key) : unknown));
    if (topics.length > 0) await admin.alterConfigs(topics);
    await admin.awaitMetadata(() => listed().length === 0);
    this.#replaced.clear();
  }

  #ownTopics(): string[] {
    const { engine } = this.#admin;
    return throttledTopics(engine).filter((name) =>
      LISTS.some((list) => (engine.topic(name)?.config.get(list) || null) !== this.#foreign(name, list)),
    );
  }

  /** The entries of a list that Vitrine did not add. */
  #foreign(topic: string, list: string): string | null {
    const value = this.#admin.engine.topic(topic)?.config.get(list) ?? "";
    const replaced = this.#replaced.get(`${topic}/${list}`);
    return value === "*" && replaced !== undefined ? replaced : value.split(OWN_END).at(-1)!.replace(/^,/, "") || null;
  }

  #listWith(topic: string, list: string, replicas: readonly string[]): string {
    const foreign = this.#foreign(topic, list);
    const entries = foreign?.split(",") ?? [];
    const value = [...new Set(replicas).difference(new Set(entries)), OWN_END, ...entries].join();
    if (!value.includes("*") && value.length <= LIST_CHARS_MAX) return value;
    this.#replaced.set(`${topic}/${list}`, foreign);
    return "*";
  }

  /** The rates of a broker that cannot be described stay unknown. */
  async #saveRates(): Promise<void> {
    const admin = this.#admin;
    const save = async (id: number) => {
      const configs = await admin.describeConfigs({ type: "broker", name: String(id) }, { names: RATES });
      for (const rate of RATES) {
        const set = configs.find(({ name, source }) => name === rate && source === "DYNAMIC_BROKER_CONFIG");
        // Kafka may hide the value.
        if (set?.value !== null) this.#replaced.set(`${id}/${rate}`, set?.value ?? null);
      }
    };
    await Promise.allSettled(admin.engine.brokers().flatMap(({ id, fenced }) => (fenced ? [] : [save(id)])));
  }

  async #set(moves: readonly Reassignment[], bytesPerSecond: number): Promise<void> {
    const admin = this.#admin;
    if (this.#replaced.size === 0 && this.#ownTopics().length === 0) await this.#saveRates();
    const topics = [...Map.groupBy(moves, ({ topic }) => topic)].map(([name, partitions]) => {
      const present = admin.engine.topic(name)?.partitions ?? [];
      const sources = partitions.flatMap(({ partition }) =>
        (present[partition]?.replicas ?? []).map((id) => `${partition}:${id}`),
      );
      const arriving = partitions.flatMap(({ partition, adding }) => adding.map((id) => `${partition}:${id}`));
      return throttledReplicas(name, (list) =>
        this.#listWith(name, list, list === LEADER_REPLICAS ? sources : arriving),
      );
    });
    const unresponsive = await this.#setRates(() => String(bytesPerSecond));
    if (unresponsive.length > 0)
      rejectAs(
        "BROKER_NOT_AVAILABLE",
        `the throttle cannot be set on broker ${unresponsive.join(", ")}: no response; nothing was moved`,
        { retriable: true },
      );
    await admin.alterConfigs(topics);
    // `clear` finds the topics in the metadata.
    await admin.awaitMetadata(() =>
      topics.every(({ name, changes }) =>
        changes.every(([list, value]) => admin.engine.topic(name)?.config.get(list) === value),
      ),
    );
  }

  async #clearWhenDone(): Promise<void> {
    if (this.#isWatching) return;
    this.#isWatching = true;
    try {
      do await setTimeout(POLL_INTERVAL_MS, undefined, { ref: false, signal: this.#closing });
      while (!(await this.#isDone()));
    } catch {
      // The server is closing. GET /reassignments shows a remaining throttle, and DELETE removes it.
    }
    this.#isWatching = false;
  }

  /** False after an error too, so that the next poll retries. */
  async #isDone(): Promise<boolean> {
    try {
      if ((await this.#admin.listReassignments()).length > 0 || this.#starting > 0) return false;
      await this.clear("own");
      return true;
    } catch {
      return false;
    }
  }

  /** An undefined rate stays as it is. Returns the unfenced brokers that did not respond. */
  async #setRates(rateOf: (key: string) => string | null | undefined): Promise<number[]> {
    const { engine } = this.#admin;
    // A fenced broker may return during the moves, but an attached cluster cannot be given its rate.
    const nodes = engine.brokers().flatMap(({ id, fenced }) => (fenced && engine.connections !== null ? [] : [id]));
    const changesOf = (id: number) =>
      RATES.flatMap((name) => {
        const rate = rateOf(`${id}/${name}`);
        return rate === undefined ? [] : [[name, rate] as const];
      });
    const responded = await Promise.all(
      nodes.map((id) =>
        this.#admin.alterBrokerConfigs(id, changesOf(id), `the throttle cannot be set on broker ${id}`),
      ),
    );
    return nodes.filter((_, index) => !responded[index]);
  }
}

function throttledReplicas(topic: string, valueOf: (list: string) => string | null) {
  const changes = LISTS.map((list) => [list, valueOf(list)] as const);
  return { type: "topic", name: topic, changes, errorPrefix: `the throttle cannot be set on ${topic}` } as const;
}
