/** Reads the parts of the pipeline with one engine. */
import {
  expectedProblem,
  type ObservedApplication,
  type ObservedQueue,
  type PipelineSnapshot,
  type QueueDetail,
  type ServiceReport,
} from "@vitrine/api";
import { ConnectStatuses, findStatusTopic } from "@vitrine/api/connect-statuses";
import type { ContainedErrors } from "@vitrine/core";
import { TopicReplay, waitAtMost } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Queues } from "@vitrine/queues";
import { mergeReports } from "../streams/merge-reports.ts";
import { StatusReader } from "../streams/status-reader.ts";
import { GroupListing } from "./group-listing.ts";
import { mergePipeline, runsHere } from "./merge-pipeline.ts";
import { applicationOf, SQL_PREFIX, STATUS_SUFFIX } from "./observed-topologies.ts";
import { PolledItems } from "./polled-items.ts";

/** The name of the item in a list that has only one. */
const ALL = ["all"];
const LISTING_MS = 700;

export interface ReaderOptions {
  readonly errors: ContainedErrors;
  readonly closing: AbortSignal;
  /** Adds the reason why the queue's dead letters cannot be written, if there is one. */
  readonly withDeadLetterError: (engine: Engine, queue: QueueDetail) => QueueDetail;
  readonly serviceReports: (() => Promise<readonly ServiceReport[]>) | undefined;
}

export class PipelineReader {
  readonly #engine: Engine;
  readonly #options: ReaderOptions;
  readonly #reports = new StatusReader();
  readonly #services;
  readonly #groups;
  readonly #statuses;
  readonly #applications;
  readonly #queues;
  #readsStatuses = false;
  #sqlPrefixes: readonly string[] = [];

  constructor(engine: Engine, options: ReaderOptions) {
    this.#engine = engine;
    this.#options = options;
    const { errors, closing, serviceReports } = options;
    const polled = <Value>(read: (name: string) => Promise<Value | null>) =>
      new PolledItems(read, (error) => {
        if (!closing.aborted && !expectedProblem(error)) errors.take("callback", "reading the pipeline's state", error);
      });
    const [queues, statuses] = [new Queues(engine), new TopicReplay(() => new ConnectStatuses())];
    this.#services = polled(async () => (await serviceReports?.()) ?? null);
    const listing = new GroupListing(engine);
    this.#groups = polled(() => listing.read({ needsConnect: this.#readsStatuses }));
    this.#applications = polled((name) => this.#readApplication(name));
    this.#queues = polled((name) => this.#readQueue(queues, name));
    this.#statuses = polled(async (name) => {
      const topic = engine.topic(name);
      return topic === undefined ? null : statuses.read(engine, topic, closing);
    });
  }

  async poll(): Promise<void> {
    const engine = this.#engine;
    const nowMs = performance.now();
    const topics = Array.from(engine.topics(), ({ name }) => name);
    const mayRead = (name: string) => engine.visibility?.canSee("records", name) !== false;
    this.#sqlPrefixes = topics
      .filter((name) => name.startsWith(SQL_PREFIX) && name.endsWith("-commands"))
      .map((name) => name.slice(0, -"commands".length))
      .toSorted((a, b) => b.length - a.length);
    await Promise.all([
      this.#pollServices(findStatusTopic(topics).filter(mayRead), nowMs),
      this.#applications.poll(
        topics.filter((name) => name.endsWith(STATUS_SUFFIX) && name !== STATUS_SUFFIX && mayRead(name)),
        nowMs,
      ),
      // A cache may omit the offsets topic.
      this.#pollQueues(engine.cache !== null ? topics.length > 0 : topics.includes("__consumer_offsets"), nowMs),
    ]);
  }

  /** An idle service may have a process too, which has only rejected requests so far. */
  respondingServices(): ServiceReport[] {
    const { items } = this.#services.at(performance.now());
    const reports = items.flatMap(({ value, isStale }) => (isStale ? [] : value));
    return reports.filter(({ state }) => state === "running" || state === "idle");
  }

  /** `nowMs` is as in `PolledItems.at`. */
  snapshot(nowMs: number): PipelineSnapshot {
    const parts = {
      services: this.#services.at(nowMs),
      groups: this.#groups.at(nowMs),
      statuses: this.#statuses.at(nowMs),
      applications: this.#applications.at(nowMs),
      queues: this.#queues.at(nowMs),
      sqlPrefixes: this.#sqlPrefixes,
    };
    return mergePipeline(parts, Date.now());
  }

  async #pollServices(statusTopics: readonly string[], nowMs: number): Promise<void> {
    await waitAtMost(LISTING_MS, this.#services.poll(ALL, nowMs));
    const connect = this.#services.at(nowMs).items[0]?.value.find(({ name }) => name === "connect");
    this.#readsStatuses = !runsHere(connect) && statusTopics.length > 0;
    await this.#statuses.poll(this.#readsStatuses ? statusTopics : [], nowMs);
  }

  async #pollQueues(mayHaveGroups: boolean, nowMs: number): Promise<void> {
    const listing = this.#groups.poll(mayHaveGroups ? ALL : [], nowMs);
    // A frozen broker delays the listing, which must not delay the known queues.
    await (this.#queues.size === 0 ? listing : waitAtMost(LISTING_MS, listing));
    const { groups = [] } = this.#groups.at(nowMs).items[0]?.value ?? {};
    const isVisible = (group: string) => this.#engine.visibility?.canSee("group", group) !== false;
    const listed = groups.flatMap(({ type, group }) => (type === "share" && isVisible(group) ? group : []));
    // No broker lists a queue while its coordinator is down, so a known queue stays until it is reported as deleted.
    const known = this.#queues.at(nowMs).items.map(({ value }) => value.detail.queue);
    await this.#queues.poll(mayHaveGroups ? [...listed, ...known] : [], nowMs);
  }

  async #readApplication(name: string): Promise<ObservedApplication | null> {
    const engine = this.#engine;
    const topic = engine.topic(name);
    const reports = topic === undefined ? [] : await this.#reports.read(engine, topic);
    if (reports.length === 0) return null;
    const detail = mergeReports(name.slice(0, -STATUS_SUFFIX.length), reports, performance.now());
    return applicationOf(detail, (other) => engine.topic(other) !== undefined);
  }

  async #readQueue(queues: Queues, name: string): Promise<ObservedQueue | null> {
    const engine = this.#engine;
    try {
      const detail = this.#options.withDeadLetterError(engine, await queues.describe(name));
      const others = await queues.workers(name).catch((error: unknown) =>
        // On Apache Kafka, the gateways of HTTP workers are members.
        expectedProblem(error)?.status === 501 ? [] : null,
      );
      return { isStale: false, detail, workers: others && others.length + detail.members.length };
    } catch (error) {
      if (expectedProblem(error)?.status === 404) return null;
      throw error;
    }
  }
}
