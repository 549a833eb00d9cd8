/** Reads a topic as a member of a consumer group. Commits only records that were written out, and always leaves. */
import type { MemberRecordsReply } from "@vitrine/api";
import { objectOf, ownValue } from "@vitrine/core";
import { ApiError, groupPath, hasStatus, isTransient, retrying } from "@vitrine/app-server/cluster-api";
import { EXIT } from "@vitrine/app-server/command-error";
import { warn, warnOfRetry } from "../run-command.ts";
import { parseReply } from "./consumed-record.ts";
import { type ReadPlan, recreatedError, warnOfDeleted } from "./read-partitions.ts";

/** The gateway is the actual member. If this process is killed, it leaves the group after this time. */
const MAX_POLL_INTERVAL_MS = 45_000;
/** While output is blocked, commits keep the membership alive. */
const KEEP_ALIVE_MS = 5_000;
const REQUEST_TIMEOUT_MS = 10_000;

export async function readAsMember(plan: ReadPlan, group: string, from: "earliest" | "latest"): Promise<void> {
  const member = new Member(plan, group, from);
  const { printer, signal } = plan;
  try {
    while (!printer.isDone) {
      const text = await retrying(() => member.poll(), { signal, onRetry: warnOfRetry });
      if (text !== null && (await member.handle(text))) break;
    }
  } finally {
    await member.close();
  }
}

class Member {
  readonly #plan: ReadPlan;
  readonly #group: string;
  readonly #from: string;
  /**
   * A member ends with the gateway that hosts it, but the group would wait 45 s for it after a restart. A join under
   * the same name replaces it at once.
   */
  readonly #name = `consume-${crypto.randomUUID()}`;
  /** null while not in the group. */
  #path: string | null = null;
  /** The next offset to read, for each partition whose earlier records were all written out. */
  readonly #handled = new Map<number, number>();
  readonly #committed = new Map<number, number>();
  /** Commits run one after another, so an older offset never overwrites a newer one. */
  #committing: Promise<ApiError | null> = Promise.resolve(null);

  constructor(plan: ReadPlan, group: string, from: string) {
    this.#plan = plan;
    this.#group = group;
    this.#from = from;
  }

  /** Joins if necessary. Returns null if the membership has expired. */
  async poll(): Promise<string | null> {
    const { api, printer, ends, signal } = this.#plan;
    signal.throwIfAborted();
    this.#path ??= await this.#join();
    try {
      const query = { ...printer.query, wait: ends === null ? "20s" : "200ms" };
      return await api.text("GET", `${this.#path}/records`, { query, signal });
    } catch (error) {
      const hasExpired = hasStatus(error, 404) && error.problem.kafka_error === "UNKNOWN_MEMBER_ID";
      if (!hasExpired && !isTransient(error)) throw error;
      // A lost response may have advanced the member past records. A new member starts at the committed offsets.
      await this.#commit();
      await this.#leave();
      if (hasExpired) return null;
      throw error;
    }
  }

  /** Prints and commits one poll. Returns whether all assigned partitions have reached their end offsets. */
  async handle(text: string): Promise<boolean> {
    const { topic, printer, ends } = this.#plan;
    const { records, ...reply } = parseReply<MemberRecordsReply>(text);
    const isRecreated = reply.gaps?.some(({ reason }) => reason === "topic_recreated") === true;
    if (reply.rebalanced || isRecreated) this.#forgetOffsets();
    // The new topic may never reach the old one's end offsets.
    if (isRecreated && ends !== null) throw recreatedError(topic);
    for (const { partition, from, to, reason } of reply.gaps ?? [])
      if (reason === "retention") warnOfDeleted(partition, from, to);
      else if (reason === "topic_recreated")
        warn(`Topic ${topic} was recreated. Reading of partition ${partition} continues at offset ${to}.`);
      else warn(`Partition ${partition} no longer has offset ${from}. Reading continues at offset ${to}.`);
    const keepAlive = setInterval(() => void this.#commit(true), KEEP_ALIVE_MS);
    try {
      await printer.print(records, ({ partition, offset }) => this.#handled.set(partition, offset + 1));
    } finally {
      clearInterval(keepAlive);
    }
    if (printer.isDone) return true;
    // Positions also cover transaction markers and partitions without records.
    const positions = ownValue(reply.next, topic) ?? {};
    for (const [partition, offset] of Object.entries(positions)) this.#handled.set(Number(partition), offset);
    const isAtEnd = (partition: number) => (this.#handled.get(partition) ?? -1) >= (ends?.get(partition)?.offset ?? 0);
    if (ends !== null && reply.state === "stable" && (ownValue(reply.assignment, topic) ?? []).every(isAtEnd))
      return true;
    const failure = await this.#commit();
    if (failure === null) return false;
    if (!isTransient(failure) && !hasStatus(failure, 404, 409)) throw failure;
    this.#warnOfUncommitted(failure);
    if (!isTransient(failure)) this.#forgetOffsets();
    return false;
  }

  async close(): Promise<void> {
    const failure = await this.#commit();
    if (failure !== null) {
      this.#warnOfUncommitted(failure);
      process.exitCode = EXIT.failed;
    }
    await this.#leave();
  }

  /** Not interruptible and without a wait, so that a join cannot follow the request to leave. */
  async #join(): Promise<string> {
    const path = `${groupPath(this.#group)}/members`;
    const json = { topics: [this.#plan.topic], from: this.#from, max_poll_interval_ms: MAX_POLL_INTERVAL_MS };
    await this.#plan.api.text("POST", path, { query: { wait: "0s" }, json: { ...json, member: this.#name } });
    return `${path}/${this.#name}`;
  }

  #commit(evenIfUnchanged = false): Promise<ApiError | null> {
    this.#committing = this.#committing.then(async () => {
      const changed = [...this.#handled].filter(([partition, offset]) => this.#committed.get(partition) !== offset);
      if (this.#path === null || (changed.length === 0 && !evenIfUnchanged)) return null;
      // The topic is always named, because an empty body would commit everything that was delivered.
      const json = objectOf([[this.#plan.topic, Object.fromEntries(changed)]]);
      const failure = await this.#request("POST", `${this.#path}/commit`, json);
      if (failure === null) for (const [partition, offset] of changed) this.#committed.set(partition, offset);
      return failure;
    });
    return this.#committing;
  }

  async #leave(): Promise<void> {
    if (this.#path !== null) await this.#request("DELETE", this.#path);
    this.#path = null;
    this.#forgetOffsets();
  }

  async #request(method: string, path: string, json?: unknown): Promise<ApiError | null> {
    try {
      await this.#plan.api.text(method, path, { json, timeoutMs: REQUEST_TIMEOUT_MS });
      return null;
    } catch (error) {
      if (error instanceof ApiError) return error;
      throw error;
    }
  }

  #forgetOffsets(): void {
    this.#handled.clear();
    this.#committed.clear();
  }

  #warnOfUncommitted({ message }: ApiError): void {
    warn(`The offset commit failed, so group ${this.#group} may receive some records again: ${message}`);
  }
}
