/** Compares a starting instance with what the cluster has of its application. See SPEC.md. */
import { errorMessageOf } from "@vitrine/core";
import { Admin, type Committed, KafkaError, retry, storableTopicId } from "@vitrine/kafka-client";
import { TopologyError } from "../api/errors.ts";
import { sinkTopicsOf } from "../group/assignment/task-layout.ts";
import { resetAdvice } from "../group/internal-topics.ts";
import { ownershipOf } from "../reset/topic-ownership.ts";
import { isRecoverable } from "../runtime/failures.ts";
import type { Application } from "../runtime/instance-context.ts";
import { resetPolicyOf } from "../runtime/start-offsets.ts";
import { readIdentity, writeIdentity } from "./identity-topic.ts";
import { identityOf, identityTopicOf, type TopicIdentity, type TopologyIdentity } from "./identity.ts";
import { scanRecords } from "./scan-records.ts";
import {
  changedStores,
  type Hazard,
  incompleteStores,
  internalTopicsOf,
  lostOffsets,
  lostStores,
  orphanedTopics,
  type Start,
} from "./start-rules.ts";

const RETRY = { timeoutMs: 60_000, backoffMs: 200, isRetriable: isRecoverable };

type Host = Pick<Application, "engine" | "isEngineShared" | "plan" | "settings" | "log">;

export class Deployment {
  /** Resolves when `store` has finished; null before it is called. It never rejects. */
  storing: Promise<void> | null = null;
  readonly #host: Host;
  readonly #admin: Admin;
  readonly #signal: AbortSignal;
  #stored: TopologyIdentity | null = null;
  #committed: readonly Committed[] = [];

  constructor(host: Host, signal: AbortSignal) {
    this.#host = host;
    this.#admin = new Admin(host.engine);
    this.#signal = signal;
  }

  /** Call it before creating any topic, so that a rejected start changes nothing. */
  check(): Promise<void> {
    this.storing = null;
    return retry(() => this.#check(), { ...RETRY, signal: this.#signal });
  }

  /** Call it whenever the instance runs: only then has the group accepted its topology. */
  store(): void {
    this.storing ??= this.#store();
  }

  async #store(): Promise<void> {
    const { engine, plan, settings, log } = this.#host;
    const current = identityOf(plan, this.#topicIdOf);
    const offsets = Map.groupBy(this.#committed, ({ topic }) => topic);
    const sources = current.sources.map((source) => ({
      ...source,
      hadOffsets: (offsets.get(source.topic)?.length ?? 0) === engine.topic(source.topic)?.partitions.length,
    }));
    const identity = { ...current, sources };
    if (this.#stored === null && identity.stores.length === 0) return;
    if (JSON.stringify(identity) === JSON.stringify(this.#stored)) return;
    try {
      await retry(() => writeIdentity(engine, settings, identity), { ...RETRY, signal: this.#signal });
    } catch (error) {
      const fix = isDenied(error) ? "; grant CREATE, READ and WRITE on that topic" : "";
      log.write(
        "warn",
        `cannot store the topology in ${identityTopicOf(plan.applicationId)}: ${errorMessageOf(error)}; ` +
          `processing continues, but the next start may not detect an incompatible change${fix}`,
      );
    }
  }

  async #check(): Promise<void> {
    const { plan, isEngineShared, log } = this.#host;
    const { applicationId } = plan;
    if (plan.subtopologies.length === 0) return;
    const start = await this.#read();
    this.#committed = start.committed;
    const hazards = [...(await this.#lostOffsets(start)), ...(await this.#lostStores(start))];
    if (!isEngineShared)
      hazards.push(...orphanedTopics(start, await this.#earlierTopics(start)), ...changedStores(start));
    const messages: string[] = [];
    for (const hazard of hazards)
      if (await this.#isConfirmed(hazard, start.committed)) messages.push(`${hazard.problem}; ${hazard.fix}`);
    const rebuild = `To rebuild the state from the input, ${resetAdvice(applicationId)}`;
    if (messages.length > 0)
      throw new TopologyError(`application ${applicationId} cannot start: ${messages.join(". Also, ")}. ${rebuild}`);
    if (!isEngineShared) for (const warning of incompleteStores(start)) log.write("warn", `${warning}. ${rebuild}`);
  }

  async #read(): Promise<Start> {
    const { engine, plan } = this.#host;
    const { applicationId } = plan;
    const topicsOf = ({ sources, stores }: TopologyIdentity) => [...sources, ...stores].map(({ topic }) => topic);
    const next = identityOf(plan, () => null);
    await engine.loadTopics([identityTopicOf(applicationId), ...topicsOf(next)]);
    const stored = await unlessDenied(readIdentity(engine, applicationId, this.#signal), null);
    this.#stored = stored;
    if (stored !== null) await engine.loadTopics(topicsOf(stored));
    const exists = ({ topic, topicId }: TopicIdentity) =>
      engine.topic(topic) !== undefined && (topicId === null || topicId === this.#topicIdOf(topic));
    const isStateless = stored === null && internalTopicsOf(next).length === 0;
    return {
      plan,
      next,
      previous: stored && { ...stored, sources: stored.sources.filter(exists), stores: stored.stores.filter(exists) },
      committed: isStateless ? [] : await this.#admin.fetchOffsets(applicationId),
      partitionsOf: (topic) => engine.topic(topic)?.partitions.map(({ partition }) => partition) ?? [],
    };
  }

  async #lostOffsets(start: Start): Promise<Hazard[]> {
    const { applicationId, subtopologies } = start.plan;
    const replayed = new Set(
      subtopologies.flatMap((subtopology) =>
        subtopology.sourceTopics.filter((topic) => resetPolicyOf(this.#host, subtopology, topic) === "earliest"),
      ),
    );
    const suspected: Hazard[] = [];
    for (const hazard of lostOffsets(start, replayed))
      if (await this.#isConfirmed(hazard, start.committed)) suspected.push(hazard);
    if (suspected.length === 0 || (await this.#admin.findGroup(applicationId))?.members.length) return [];
    // Another instance may have written those records, and committed, since the offsets were read.
    const committed = await this.#admin.fetchOffsets(applicationId);
    return lostOffsets({ ...start, committed }, replayed);
  }

  async #lostStores(start: Start): Promise<Hazard[]> {
    const { previous, plan, partitionsOf } = start;
    const gone = this.#stored?.stores.filter((store) => !previous?.stores.includes(store)) ?? [];
    if (lostStores(start, gone).length === 0) return [];
    // An application that was copied to another cluster has new ids for all its topics. And after a reset, an instance
    // that runs may not have stored the ids of its new changelogs yet.
    const trustsIds =
      previous!.sources.length > 0 && !(await this.#admin.findGroup(plan.applicationId))?.members.length;
    const deleted = [];
    for (const store of gone) {
      // The cached metadata may lack a topic that was created a moment ago.
      const isMissing = async () => (await this.#admin.topicError(store.topic)) === "UNKNOWN_TOPIC_OR_PARTITION";
      if (partitionsOf(store.topic).length > 0 ? trustsIds : await isMissing()) deleted.push(store);
    }
    return lostStores(start, deleted);
  }

  /** The internal topics of earlier topologies, whose records this start could abandon (SY2). */
  async #earlierTopics({ plan, previous, next, committed }: Start): Promise<string[]> {
    const { engine } = this.#host;
    if (previous !== null) return internalTopicsOf(previous);
    if (committed.length === 0 || internalTopicsOf(next).every((topic) => engine.topic(topic))) return [];
    await engine.loadTopics(null);
    const topics = Array.from(engine.topics(), ({ name }) => name);
    const read = new Set(committed.map(({ topic }) => topic));
    // The generated name of a table's store starts with its topic, which may have hyphens.
    const isTable = (topic: string) =>
      read.values().some((source) => topic.startsWith(`${plan.applicationId}-${source}-STATE-STORE-`));
    const globals = plan.globalSubtopologies.flatMap(({ sourceTopics }) => sourceTopics);
    const evidence = {
      own: new Set([...internalTopicsOf(next), ...read, ...topics.filter(isTable)]),
      foreign: new Set([...globals, ...plan.subtopologies.flatMap(sinkTopicsOf)]),
      applicationIds: [],
    };
    return topics.filter((topic) => ownershipOf(topic, plan.applicationId, evidence) === "own");
  }

  async #isConfirmed({ evidence }: Hazard, committed: readonly Committed[]): Promise<boolean> {
    for (const { topic, partitions } of evidence) {
      const starts = partitions.map(
        (partition) =>
          committed.find((row) => row.topic === topic && row.partition === partition) ?? { topic, partition },
      );
      if (!(await unlessDenied(this.#hasRecord(starts), false))) return false;
    }
    return true;
  }

  /** Offsets alone would also count transaction markers and aborted records. */
  async #hasRecord(starts: Parameters<typeof scanRecords>[1]): Promise<boolean> {
    const records = scanRecords(this.#host.engine, starts, this.#signal);
    const { done } = await records.next();
    await records.return(undefined);
    return !done;
  }

  readonly #topicIdOf = (name: string): string | null => {
    const topic = this.#host.engine.topic(name);
    return (topic && storableTopicId(topic)) ?? null;
  };
}

function isDenied(error: unknown): boolean {
  return error instanceof KafkaError && error.failure.error.endsWith("AUTHORIZATION_FAILED");
}

async function unlessDenied<T>(result: Promise<T>, fallback: T): Promise<T> {
  try {
    return await result;
  } catch (error) {
    if (isDenied(error)) return fallback;
    throw error;
  }
}
