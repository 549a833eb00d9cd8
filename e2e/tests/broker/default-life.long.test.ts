/**
 * Lives with a cluster on default settings through a seeded series of writes, jobs, lost responses, pauses, restarts,
 * backups, restores and days. After each step, everything that was acknowledged and is still owed must be there.
 */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@vitrine/core";
import { connectRecords, latestStore } from "@vitrine/live-client/browser";
import { expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, json, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { QueueClient } from "../../fixtures/http/queue-client.ts";

const DAY_MS = 86_400_000;
const RETENTION_DAYS = 7;
const POLL = { timeout: 60_000 };
const SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const { run } = await commandLine(() => ({}));

/** What the cluster has acknowledged. */
interface Books {
  /** The day on which each record arrived, in the order of the log. */
  readonly events: Map<string, number>;
  readonly unfinishedJobs: Set<string>;
  readonly stored: Map<string, string>;
}

class Life {
  readonly #root = mkdtempSync(join(tmpdir(), "vitrine-life-"));
  readonly #random = seededRandom(SEED);
  #cluster!: RunningCluster;
  #books: Books = { events: new Map(), unfinishedJobs: new Set(), stored: new Map() };
  #backup: { readonly dir: string; readonly books: Books } | null = null;
  #day = 0;
  #serial = 0;

  get #queue(): QueueClient {
    return new QueueClient(this.#cluster, "jobs");
  }

  below(limit: number): number {
    return this.#random.nextUint32() % limit;
  }

  async begin(): Promise<void> {
    await this.#start(["--brokers", "1"]);
    await createTopic(this.#cluster, "events");
    await createTopic(this.#cluster, "canary", { config: { "retention.ms": "1" } });
    await this.#queue.create();
  }

  async end(): Promise<void> {
    await this.#cluster.stop();
    rmSync(this.#root, { recursive: true, force: true, maxRetries: 20 });
  }

  /** One of each kind. The first response to each write counts as lost, so the request is repeated. */
  async work(): Promise<void> {
    for (const ageDays of [0, 40]) {
      const value = this.#next();
      const timestamp = Date.now() + (this.#day - ageDays) * DAY_MS;
      await this.#writeTwice("events", { value, ...(ageDays > 0 && { timestamp }) });
      this.#books.events.set(value, this.#day);
    }
    await this.#consumeThroughLostPoll([...this.#books.events.keys()].slice(-2));
    for (let count = 2 + this.below(3); count > 0; count--) {
      const value = this.#next();
      await this.#writeTwice("jobs", { value });
      this.#books.unfinishedJobs.add(value);
    }
    // The first job's worker never hears of it.
    await this.#queue.take(1, { lock_ms: 1_000 });
    await this.#finishJobs(1);
    const client = connectRecords(this.#cluster.url);
    const [key, value] = [`key-${this.below(4)}`, this.#next()];
    await latestStore(client, "state")
      .set(key, value)
      .finally(() => client.close());
    this.#books.stored.set(key, value);
  }

  async pauseDuringWrite(): Promise<void> {
    const value = this.#next();
    expect((await this.#cluster.control("/brokers/1/freeze")).ok).toBe(true);
    const written = this.#writeTwice("events", { value });
    expect((await this.#cluster.control("/brokers/1/unfreeze")).ok).toBe(true);
    await written;
    this.#books.events.set(value, this.#day);
  }

  async restartAfter(days: number): Promise<void> {
    await this.#cluster.stop();
    this.#day += days;
    await this.#start();
  }

  async backUp(): Promise<void> {
    const dir = join(this.#root, this.#next());
    expect(await run(["backup", dir, "--data-dir", this.#cluster.dataDir])).toMatchObject({ code: 0 });
    // What has expired is not in the backup, because `check` has waited for its deletion.
    this.#backup = { dir, books: structuredClone(this.#books) };
  }

  async restoreAfter(days: number): Promise<void> {
    if (this.#backup === null) await this.backUp();
    const { dir, books } = this.#backup!;
    await this.#cluster.stop();
    rmSync(this.#cluster.dataDir, { recursive: true });
    cpSync(dir, this.#cluster.dataDir, { recursive: true });
    this.#day += days;
    this.#books = { ...structuredClone(books), events: new Map(books.events.keys().map((key) => [key, this.#day])) };
    await this.#start();
  }

  async check(): Promise<void> {
    const [cluster, { events, unfinishedJobs, stored }] = [this.#cluster, this.#books];
    // Its second deletion shows that a whole retention check has run.
    for (const value of ["first", "second"]) {
      await produce(cluster, "canary", value);
      await expect.poll(() => valuesOf(cluster, "canary"), POLL).toEqual([]);
    }
    for (const [value, day] of events) if (this.#day - day > RETENTION_DAYS) events.delete(value);
    await expect.poll(() => valuesOf(cluster, "events"), POLL).toEqual([...events.keys()]);
    await this.#queue.expectState({ lag: unfinishedJobs.size, lost: 0, failed: 0 });
    const latest = await cluster.json<{ records: { key: string; value: string }[] }>("/topics/state/latest");
    expect(new Map(latest.records.map(({ key, value }) => [key, value]))).toEqual(stored);
  }

  finishAllJobs(): Promise<void> {
    return this.#finishJobs(this.#books.unfinishedJobs.size);
  }

  async #finishJobs(count: number): Promise<void> {
    const jobs = await this.#queue.take(count);
    for (const job of jobs) expect(this.#books.unfinishedJobs.delete(job.value as string), "unfinished").toBe(true);
    await this.#queue.acceptAll(jobs);
    await this.#queue.acceptAll(jobs);
  }

  async #consumeThroughLostPoll(newest: readonly string[]): Promise<void> {
    const [cluster, member] = [this.#cluster, "/groups/audit/members/worker"];
    const poll = async () => {
      const { records } = await cluster.json<{ records: { value: string }[] }>(`${member}/records?wait=1s`);
      return records.map(({ value }) => value);
    };
    await cluster.fetch("/groups/audit/members", json("POST", { topics: ["events"], member: "worker" }));
    // The first response with these records is lost, so a later one must have them again.
    for (let times = 0; times < 2; times++) await expect.poll(poll, POLL).toEqual(expect.arrayContaining([...newest]));
    expect((await cluster.fetch(`${member}/commit`, json("POST", {}))).ok).toBe(true);
    await cluster.fetch(member, { method: "DELETE" });
  }

  async #writeTwice(topic: string, record: object): Promise<void> {
    const headers = { "content-type": "application/json", "idempotency-key": this.#next() };
    const send = () => this.#cluster.fetch(`/topics/${topic}/records`, { ...json("POST", record), headers });
    await (await send()).body?.cancel();
    const response = await send();
    expect(response.ok, await response.text()).toBe(true);
  }

  #next(): string {
    return `v${this.#serial++}`;
  }

  async #start(args: readonly string[] = []): Promise<void> {
    const shiftClock = `const now = Date.now; Date.now = () => now() + ${this.#day * DAY_MS};`;
    const env = {
      NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(shiftClock)}`,
      // This only saves five minutes for each step.
      VITRINE_SET_LOG_RETENTION_CHECK_INTERVAL_MS: "100",
    };
    this.#cluster = await startCluster({ dataDir: join(this.#root, "data"), args, env });
  }
}

/** No sum of these days is the retention time itself, at which either outcome would be right. */
const STEPS: Readonly<Record<string, (life: Life) => Promise<void>>> = {
  pause: (life) => life.pauseDuringWrite(),
  restart: (life) => life.restartAfter(0),
  "four days": (life) => life.restartAfter(4),
  "six days": (life) => life.restartAfter(6),
  "ten days": (life) => life.restartAfter(10),
  backup: (life) => life.backUp(),
  restore: (life) => life.restoreAfter(30),
};

test(`nothing that is owed is lost on default settings (seed ${SEED})`, { timeout: 900_000 }, async () => {
  const life = new Life();
  await life.begin();
  onTestFinished(() => life.end());
  const remaining = Object.keys(STEPS);
  const done: string[] = [];
  while (remaining.length > 0) {
    done.push(...remaining.splice(life.below(remaining.length), 1));
    try {
      await life.work();
      await STEPS[done.at(-1)!]!(life);
      await life.check();
    } catch (cause) {
      throw new Error(`after ${done.join(", ")}`, { cause });
    }
  }
  await life.finishAllJobs();
  await life.check();
});
