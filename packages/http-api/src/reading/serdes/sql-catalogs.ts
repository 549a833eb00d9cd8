/** Reads SQL's command topics on demand, so that looking at a topic does not start the SQL service (RS3). */
import { DEFAULT_SERDES, type TopicSerdes } from "@vitrine/api";
import { LruMap } from "@vitrine/core";
import { fetchFromLeader } from "@vitrine/kafka-client";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { DeclaredSerdes } from "./declared-serdes.ts";

export const COMMAND_TOPIC = /^_vitrine-sql-(.+)-commands$/;

/** There is one for each SQL service id. */
const CATALOGS_MAX = 16;
const FETCH_BYTES = 1024 * 1024;
const READ_TIMEOUT_MS = 2_000;
/** An unresponsive leader of the command topic must not delay every search. */
const BACKOFF_MS = 10_000;

class Catalog {
  readonly serdes = new DeclaredSerdes();
  readonly topicId: TopicInfo["topicId"];
  #offset = 0;
  #retryAtMs = 0;

  constructor({ topicId }: TopicInfo) {
    this.topicId = topicId;
  }

  /** Concurrent calls may fetch the same commands, whose revisions make them apply once. */
  async catchUp(engine: Engine, topic: TopicInfo): Promise<void> {
    const leader = topic.partitions[0]?.leader ?? -1;
    if (leader === -1 || performance.now() < this.#retryAtMs) return;
    const signal = AbortSignal.timeout(READ_TIMEOUT_MS);
    const options = { topic, leader, waitMs: 0, bytes: FETCH_BYTES, isolation: "committed", signal } as const;
    while (!signal.aborted) {
      const offset = this.#offset;
      const outcome = await fetchFromLeader(engine, { ...options, positions: new Map([[0, { offset, epoch: -1 }]]) });
      const chunk = outcome.ok ? outcome.chunks[0] : undefined;
      if (chunk?.error !== "NONE") break;
      for (const { value } of chunk.records) if (value !== null) this.serdes.apply(Buffer.from(value).toString());
      this.#offset = Math.max(this.#offset, chunk.next.offset);
      if (this.#offset === offset || this.#offset >= chunk.end) return;
    }
    if (signal.aborted) this.#retryAtMs = performance.now() + BACKOFF_MS;
  }
}

export class SqlCatalogs {
  /** By command topic. */
  readonly #catalogs = new LruMap<string, Catalog>(CATALOGS_MAX);

  /** Reflects every statement that completed before the call. It sends no request if SQL was never used. */
  async serdesOf(engine: Engine, topic: string): Promise<TopicSerdes> {
    const commandTopics = [...engine.topics()].filter(({ name }) => COMMAND_TOPIC.test(name)).slice(0, CATALOGS_MAX);
    const declared = await Promise.all(
      commandTopics.map(async (commands) => {
        const catalog = this.#catalogOf(commands);
        await catalog.catchUp(engine, commands);
        return catalog.serdes.of(topic);
      }),
    );
    return declared.find((serdes) => serdes !== undefined) ?? DEFAULT_SERDES;
  }

  #catalogOf(commands: TopicInfo): Catalog {
    const known = this.#catalogs.get(commands.name);
    return this.#catalogs.put(commands.name, known?.topicId === commands.topicId ? known : new Catalog(commands));
  }
}
