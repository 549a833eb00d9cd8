/**
 * A light mixed workload like that of a long-running cluster: Kafka and HTTP writes, reads, reconnecting tails, and
 * short-lived connections, groups and topics.
 */
import { Kafka, logLevel, type Producer } from "kafkajs";
import { Agent, getGlobalDispatcher, Pool, request, setGlobalDispatcher } from "undici";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";
import { CYCLES } from "./churn-cycles.ts";

const PARTITIONS = 6;
const VALUE_BYTES = 100;
const KAFKA_RECORDS_PER_SECOND = 250;
const KAFKA_RECORDS_PER_REQUEST = 5;
const HTTP_PER_SECOND = 40;
/** For the lasting tail, the writes and the reads. Spare ones would open and close at random. */
const HTTP_CONNECTIONS = 3;
const GROUPS_AT_ONCE = 3;
const GROUP_LIFE_MS = 45_000;
const GONE_AFTER_MS = 90_000;
const TAILS_AT_ONCE = 6;
const TAIL_LIFE_MS = 20_000;
/** The pause between two rounds of the churn cycles. */
const CYCLE_PAUSE_MS = 4_000;
/** Requests beyond this limit are dropped, so that a slow cluster builds no backlog. */
const OUTSTANDING_MAX = 64;
const WORDS = "soak";

export interface LoadOptions {
  readonly cluster: RunningCluster;
  /** Multiplies the rate at which connections, groups, topics and tails are replaced. */
  readonly pace: number;
}

export interface LoadCounts {
  written: number;
  read: number;
  groups: number;
  tails: number;
  /** Rounds of all the churn cycles. */
  cycles: number;
  failed: number;
  lastFailure: string | null;
}

export class MixedLoad {
  readonly counts: LoadCounts = { written: 0, read: 0, groups: 0, tails: 0, cycles: 0, failed: 0, lastFailure: null };
  readonly #cluster: RunningCluster;
  readonly #pace: number;
  readonly #kafka: Kafka;
  readonly #http: Pool;
  readonly #timers: NodeJS.Timeout[] = [];
  readonly #running: Promise<void>[] = [];
  /** Ends the short-lived clients. */
  #stop = new AbortController();
  readonly #producer: Producer;
  #isPaused = false;
  #outstanding = 0;

  private constructor({ cluster, pace }: LoadOptions) {
    this.#cluster = cluster;
    this.#pace = pace;
    const brokers = cluster.bootstrapServers.split(",");
    this.#kafka = new Kafka({ clientId: WORDS, brokers, logLevel: logLevel.NOTHING });
    this.#producer = this.#kafka.producer();
    this.#http = new Pool(cluster.url, { connections: HTTP_CONNECTIONS });
  }

  /** Call `createChurnTopic` first. */
  static async start(options: LoadOptions): Promise<MixedLoad> {
    const config = { "retention.ms": "300000", "segment.ms": "60000" };
    for (const topic of [`${WORDS}-kafka`, `${WORDS}-http`])
      await createTopic(options.cluster, topic, { partitions: PARTITIONS, replication: 3, config });
    const load = new MixedLoad(options);
    await load.#begin();
    return load;
  }

  async stop(): Promise<void> {
    for (const timer of this.#timers) clearInterval(timer);
    this.#stop.abort();
    await Promise.all(this.#running);
    await this.#untilIdle();
    await this.#producer.disconnect();
    await this.#http.destroy();
  }

  /**
   * Runs `measure` without short-lived clients or requests in flight, whose number varies by far more than a soak may
   * grow. Whatever they have leaked remains, and so do the long-lived connections.
   */
  async whilePaused<T>(measure: () => Promise<T>): Promise<T> {
    this.#stop.abort();
    await Promise.all(this.#running.splice(0));
    this.#isPaused = true;
    try {
      await this.#untilIdle();
      // `fetch` keeps as many idle connections as it has recently needed.
      const dispatcher = getGlobalDispatcher();
      setGlobalDispatcher(new Agent());
      await dispatcher.destroy();
      return await measure();
    } finally {
      this.#isPaused = false;
      this.#startClients();
    }
  }

  #untilIdle(): Promise<unknown> {
    return waitFor(() => this.#outstanding === 0, { what: "the load's requests to end" });
  }

  async #begin(): Promise<void> {
    const producer = this.#producer;
    await producer.connect();
    const headers = { accept: "text/event-stream" };
    const lastingTail = await this.#http.request({ method: "GET", path: `/topics/${WORDS}-http/records`, headers });
    lastingTail.body.on("error", () => {}).resume();
    const value = "k".repeat(VALUE_BYTES);
    const messages = Array.from({ length: KAFKA_RECORDS_PER_REQUEST }, () => ({ value }));
    this.#repeat(KAFKA_RECORDS_PER_SECOND / KAFKA_RECORDS_PER_REQUEST, async () => {
      await producer.send({ topic: `${WORDS}-kafka`, messages });
      this.counts.written += messages.length;
    });
    this.#repeat(HTTP_PER_SECOND, async () => {
      await this.#call("POST", `/topics/${WORDS}-http/values`, "h".repeat(VALUE_BYTES));
      this.counts.written++;
    });
    this.#repeat(HTTP_PER_SECOND, async () => {
      await this.#call("GET", `/topics/${WORDS}-http/records?offset=-3`);
      this.counts.read++;
    });
    this.#startClients();
  }

  #startClients(): void {
    this.#stop = new AbortController();
    const lives = [
      { atOnce: GROUPS_AT_ONCE, lifeMs: GROUP_LIFE_MS, live: () => this.#group(this.counts.groups++) },
      { atOnce: TAILS_AT_ONCE, lifeMs: TAIL_LIFE_MS, live: () => this.#tail(this.counts.tails++) },
      { atOnce: 1, lifeMs: CYCLE_PAUSE_MS, live: () => this.#cycles(this.counts.cycles++) },
    ];
    for (const { atOnce, lifeMs, live } of lives)
      for (let slot = 0; slot < atOnce; slot++)
        this.#running.push(this.#churn(slot, atOnce, lifeMs / this.#pace, live));
  }

  #repeat(perSecond: number, once: () => Promise<void>): void {
    const tick = async () => {
      if (this.#isPaused || this.#outstanding >= OUTSTANDING_MAX) return;
      this.#outstanding++;
      await once().catch((error: unknown) => this.#failed(error));
      this.#outstanding--;
    };
    this.#timers.push(setInterval(() => void tick(), 1000 / perSecond));
  }

  async #call(method: "GET" | "POST", path: string, body?: string): Promise<void> {
    const reply = await this.#http.request({ method, path, ...(body === undefined ? {} : { body }) });
    const text = await reply.body.text();
    if (reply.statusCode >= 300) throw new Error(`${method} ${path} returned ${reply.statusCode}: ${text}`);
  }

  /** Runs short-lived clients sequentially in one slot. The slots start at staggered times. */
  async #churn(slot: number, slots: number, lifeMs: number, live: () => Promise<() => Promise<void>>): Promise<void> {
    await this.#rest((lifeMs * slot) / slots);
    while (!this.#stop.signal.aborted)
      try {
        const end = await live();
        await this.#rest(lifeMs);
        await end();
      } catch (error) {
        this.#failed(error);
        await this.#rest(1_000);
      }
  }

  /** Rotates through the kinds of member. Deletes the group afterwards, or its offsets would stay for a week. */
  async #group(number: number): Promise<() => Promise<void>> {
    const group = `${WORDS}-group-${number}`;
    const leave = number % 2 === 0 ? await this.#kafkaMember(group) : await this.#httpMember(group);
    return async () => {
      await leave();
      const isGone = async () => {
        const { status } = await this.#cluster.fetch(`/groups/${group}`, { method: "DELETE" });
        return status < 300 || status === 404;
      };
      // A member that left while joining is removed only when its session expires.
      await waitFor(isGone, { what: `${group} to be deleted`, everyMs: 1_000, timeoutMs: GONE_AFTER_MS });
    };
  }

  async #kafkaMember(groupId: string): Promise<() => Promise<void>> {
    const consumer = this.#kafka.consumer({ groupId });
    await consumer.connect();
    await consumer.subscribe({ topic: `${WORDS}-kafka` });
    await consumer.run({
      autoCommitInterval: 1_000,
      eachMessage: async () => {
        this.counts.read++;
      },
    });
    return () => consumer.disconnect();
  }

  async #httpMember(group: string): Promise<() => Promise<void>> {
    const member = `/groups/${group}/members/m`;
    const joined = await this.#cluster.fetch(
      `/groups/${group}/members`,
      json("POST", { topics: [`${WORDS}-http`], member: "m" }),
    );
    if (!joined.ok) throw new Error(`cannot join ${group}: ${joined.status} ${await joined.text()}`);
    await this.#cluster.fetch(`${member}/records?wait=1s`).then((reply) => reply.text());
    await this.#cluster.fetch(`${member}/commit`, json("POST", {})).then((reply) => reply.text());
    return async () => {
      await this.#cluster.fetch(member, { method: "DELETE" }).then((reply) => reply.text());
    };
  }

  async #tail(number: number): Promise<() => Promise<void>> {
    if (number % 2 === 0) {
      const end = new AbortController();
      const headers = { accept: "text/event-stream" };
      const url = new URL(`/topics/${WORDS}-kafka/records`, this.#cluster.url);
      const { body } = await request(url, { headers, signal: end.signal });
      body.on("error", () => {}).resume();
      return async () => end.abort();
    }
    const client = await LiveClient.open(this.#cluster.url);
    client.send({ t: "sub", id: "records", topics: [`${WORDS}-http`], credit: "auto" });
    client.send({ t: "sub", id: "cluster", view: "cluster" });
    return async () => client.terminate();
  }

  async #cycles(number: number): Promise<() => Promise<void>> {
    for (const [kind, cycle] of CYCLES) await cycle(this.#cluster, `${WORDS}-cycle-${kind}-${number}`);
    return async () => {};
  }

  #rest(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#stop.signal.aborted) return resolve();
      const done = () => {
        clearTimeout(timer);
        this.#stop.signal.removeEventListener("abort", done);
        resolve();
      };
      const timer = setTimeout(done, ms);
      this.#stop.signal.addEventListener("abort", done);
    });
  }

  #failed(error: unknown): void {
    this.counts.failed++;
    this.counts.lastFailure = error instanceof Error ? error.message : String(error);
  }
}
