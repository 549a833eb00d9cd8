/** Deletes what ended queries and dropped sources leave behind (XC13). Every step can be repeated. */
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import { actingFor } from "@vitrine/kafka-client/engine";
import { Admin, Backoff, KafkaError } from "@vitrine/kafka-client";
import type { CatalogState } from "../catalog/catalog-state.ts";
import type { CommandLog } from "./command-log.ts";
import type { ApplicationHost } from "./query-application.ts";
import type { Supervisor } from "./supervisor.ts";

const RETRY_MS = 100;
const RETRY_MAX_MS = 30_000;

export class Cleanup {
  readonly #host: ApplicationHost;
  readonly #admin: Admin;
  readonly #commands: CommandLog;
  readonly #supervisor: Supervisor;
  readonly #closing: AbortSignal;
  readonly #cleanedApplicationIds = new Set<string>();
  #lastSweep: Promise<unknown> = Promise.resolve();
  #requests = 0;
  #isWorking = false;

  constructor(host: ApplicationHost, commands: CommandLog, supervisor: Supervisor, closing: AbortSignal) {
    this.#host = host;
    this.#admin = new Admin(host.engine);
    this.#commands = commands;
    this.#supervisor = supervisor;
    this.#closing = closing;
  }

  /** Sweeps in the background until nothing is left. */
  request(): void {
    this.#requests++;
    if (!this.#isWorking) void this.#work();
  }

  /** Returns false if a query still has members, on another server or one that crashed. */
  sweep(): Promise<boolean> {
    const sweep = this.#lastSweep.then(() => this.#closing.aborted || this.#sweep());
    this.#lastSweep = sweep.catch(() => undefined);
    return sweep;
  }

  async #work(): Promise<void> {
    this.#isWorking = true;
    const options = { timeoutMs: Infinity, backoffMs: RETRY_MS, backoffMaxMs: RETRY_MAX_MS, signal: this.#closing };
    const backoff = new Backoff(options);
    let lastError = "";
    for (let served = 0; served !== this.#requests;) {
      const requests = this.#requests;
      const isDone = await this.sweep().catch((error: unknown) => {
        const message = `cannot delete the resources of ended queries yet: ${errorMessageOf(error)}`;
        if (message !== lastError && !this.#closing.aborted) this.#host.log("warn", (lastError = message));
        return false;
      });
      if (isDone) served = requests;
      else if (!(await backoff.wait())) break;
    }
    this.#isWorking = false;
  }

  async #sweep(): Promise<boolean> {
    const { state } = this.#commands;
    const retired = [...state.retiredApplicationIds.difference(this.#cleanedApplicationIds)];
    const { isTerminated } = state;
    await this.#supervisor.settled();
    // After a halt, the catalog may lack queries that exist.
    if (state.problem === null) await this.#deleteLocalState();
    if (this.#host.engine.isReadOnly) return true;
    await this.deleteDroppedTopics(state);
    const isDone = retired.length === 0 || (await this.#deleteApplications(retired));
    if (isDone && isTerminated && state === this.#commands.state) await this.#admin.deleteTopic(this.#commands.topic);
    return isDone;
  }

  async deleteDroppedTopics({ deletedTopicIds }: CatalogState): Promise<void> {
    if (deletedTopicIds.size === 0) return;
    const { engine } = this.#host;
    await engine.loadTopics(null);
    const dropped = [...engine.topics()].filter(({ topicId }) => deletedTopicIds.has(topicId));
    const byActor = Map.groupBy(
      dropped.map(({ topicId }) => topicId),
      (topicId) => deletedTopicIds.get(topicId),
    );
    const deletions = Array.from(byActor, ([actor, ids]) => new Admin(actingFor(engine, actor)).deleteTopicsById(ids));
    await Promise.all(deletions).catch(async (error: unknown) => {
      // Another server may have been faster.
      const isGone = () => dropped.every(({ topicId }) => engine.topicById(topicId) === undefined);
      if (!(await this.#admin.awaitMetadata(isGone))) throw error;
    });
  }

  async #deleteLocalState(): Promise<void> {
    const { stateDir } = this.#host;
    for (const name of await readdir(stateDir).catch(() => []))
      if (name.startsWith("_vitrine-sql-") && !this.#supervisor.isActive(name) && !this.#closing.aborted)
        await rm(join(stateDir, name), { recursive: true, force: true });
  }

  async #deleteApplications(applicationIds: readonly string[]): Promise<boolean> {
    const { engine } = this.#host;
    await engine.loadTopics(null);
    const { groups, unavailable } = await this.#admin.listGroups();
    const groupIds = new Set(groups.map(({ group }) => group));
    const topics = Array.from(engine.topics(), ({ name }) => name).filter((name) => name.startsWith("_vitrine-sql-"));
    if (unavailable.length > 0) return false;
    let isDone = true;
    for (const id of applicationIds) {
      // The group goes first: while it has members, they still use the topics.
      if (groupIds.has(id) && !(await this.#deleteGroup(id))) {
        isDone = false;
        continue;
      }
      await Promise.all(
        topics.filter((name) => name.startsWith(`${id}-`)).map((name) => this.#admin.deleteTopic(name)),
      );
      this.#cleanedApplicationIds.add(id);
    }
    return isDone;
  }

  async #deleteGroup(id: string): Promise<boolean> {
    try {
      await this.#admin.deleteGroup(id);
      return true;
    } catch (error) {
      if (error instanceof KafkaError && error.failure.error === "NON_EMPTY_GROUP") return false;
      throw error;
    }
  }
}
