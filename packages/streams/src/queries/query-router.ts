/** Finds the instance that has a partition of a store, and retries a query until one responds. */
import { setImmediate, setTimeout } from "node:timers/promises";
import { InvalidStateStoreError, type QueryOptions } from "../api/queries.ts";
import type { StorePlan, Subtopology, TopologyPlan } from "../core/plan.ts";
import type { TaskStorage } from "../core/state.ts";
import { type TaskLayout, taskIdOf } from "../group/assignment/task-layout.ts";
import type { InstanceInfo } from "../group/assignment/user-data.ts";
import { type Page, type PartitionQuery, runQuery } from "./partition-query.ts";
import type { QueryClient } from "./query-client.ts";
import { parseEndpoint, type QueryRequest } from "./query-protocol.ts";

const DEFAULT_TIMEOUT_MS = 10_000;
/** A frozen instance loses its tasks, so a long query must look up the owner again. */
const MAX_ATTEMPT_MS = 5000;
const FIRST_BACKOFF_MS = 10;
const MAX_BACKOFF_MS = 250;

export interface LocalState {
  /** A view of the last commit. */
  readonly storage: TaskStorage;
  /** True for a standby task, and for an active or global task that is still restoring. */
  readonly isStale: boolean;
}

/** What queries need from an instance that has started. */
export interface QueryHost {
  readonly processId: string;
  readonly layout: TaskLayout;
  readonly instances: readonly InstanceInfo[];
  /** Null if the instance has no such task open. `partition` is ignored for a global sub-topology. */
  localState(subtopologyId: number, partition: number): LocalState | null;
}

export interface QueryTarget {
  readonly store: StorePlan;
  readonly subtopology: Subtopology;
  readonly isGlobal: boolean;
}

export class QueryRouter {
  readonly #targets = new Map<string, QueryTarget>();
  readonly #client: QueryClient;
  readonly #host: () => QueryHost | null;

  /** `host` returns null while the instance is starting, and throws if it is not running. */
  constructor(plan: TopologyPlan, client: QueryClient, host: () => QueryHost | null) {
    this.#client = client;
    this.#host = host;
    for (const subtopology of [...plan.subtopologies, ...plan.globalSubtopologies]) {
      const isGlobal = plan.globalSubtopologies.includes(subtopology);
      for (const store of subtopology.stores)
        if (store.definition.isQueryable && store.definition.kind !== "buffer")
          this.#targets.set(store.definition.name, { store, subtopology, isGlobal });
    }
  }

  get targets(): QueryTarget[] {
    return [...this.#targets.values()];
  }

  target(name: string): QueryTarget {
    const target = this.#targets.get(name);
    if (target !== undefined) return target;
    const names = [...this.#targets.keys()].join(", ") || "none";
    throw new InvalidStateStoreError(
      `the topology has no queryable store named ${name} (it has: ${names}); ` +
        `name a table's store with the option "store"`,
    );
  }

  /** The instance's view of the group. Throws a retriable error while it is starting. */
  host(): QueryHost {
    const host = this.#host();
    if (host === null) throw new InvalidStateStoreError("the instance is still starting", true);
    return host;
  }

  partitionCount({ subtopology, isGlobal }: QueryTarget): number {
    const { partitionCounts } = this.host().layout;
    return isGlobal ? 1 : Math.max(...subtopology.sourceTopics.map((topic) => partitionCounts.get(topic) ?? 1));
  }

  /** Runs another instance's query. */
  serve({ processId, store, partition, acceptsStale, query }: QueryRequest): Page {
    const host = this.host();
    if (processId !== host.processId) throw new InvalidStateStoreError("another instance has its address", true);
    const target = this.target(store);
    const state = host.localState(target.subtopology.id, partition);
    if (state === null) throw new InvalidStateStoreError("the instance does not have the task", true);
    if (state.isStale && !acceptsStale) throw new InvalidStateStoreError("the task is restoring or a standby", true);
    return runQuery(target.store, state.storage, query);
  }

  /** Calls `attempt` with the remaining time until it succeeds, fails permanently, or the timeout has passed. */
  async retry<T>(
    { store }: QueryTarget,
    { timeoutMs = DEFAULT_TIMEOUT_MS }: Pick<QueryOptions<never>, "timeoutMs">,
    attempt: (remainingMs: number) => T | Promise<T>,
  ): Promise<T> {
    const deadlineMs = performance.now() + timeoutMs;
    // Local queries do no I/O, so without this a loop of them would stop processing and heartbeats.
    await setImmediate();
    for (let backoffMs = FIRST_BACKOFF_MS; ; backoffMs = Math.min(2 * backoffMs, MAX_BACKOFF_MS)) {
      try {
        return await attempt(deadlineMs - performance.now());
      } catch (error) {
        if (!(error instanceof InvalidStateStoreError && error.isRetriable)) throw error;
        if (performance.now() + backoffMs >= deadlineMs) {
          const message = `store ${store.definition.name} was not available within ${timeoutMs} ms: ${error.message}`;
          throw new InvalidStateStoreError(`${message}; retry, or set timeoutMs or staleStores`, true);
        }
      }
      await setTimeout(backoffMs);
    }
  }

  /** One attempt: the active task first, and then, if stale state is accepted, the standbys. */
  async query(
    { store, subtopology, isGlobal }: QueryTarget,
    partition: number,
    query: PartitionQuery,
    acceptsStale: boolean,
    remainingMs: number,
  ): Promise<Page> {
    const host = this.host();
    const taskId = taskIdOf(subtopology.id, partition);
    const isOwner = ({ activeTasks }: InstanceInfo) => activeTasks.includes(taskId);
    const request = { processId: host.processId, store: store.definition.name, partition, acceptsStale, query };
    if (isGlobal || host.localState(subtopology.id, partition)?.isStale === false) return this.serve(request);
    const standbys = acceptsStale ? host.instances.filter(({ standbyTasks }) => standbyTasks.includes(taskId)) : [];
    const candidates = [...host.instances.filter(isOwner), ...standbys];
    const timeoutMs = Math.ceil(Math.max(1, Math.min(MAX_ATTEMPT_MS, remainingMs / candidates.length)));
    const failures: InvalidStateStoreError[] = [];
    for (const { processId, endpoint } of candidates) {
      try {
        if (processId === host.processId) return this.serve(request);
        const address = parseEndpoint(endpoint);
        if (address !== null) return await this.#client.send(address, { ...request, processId }, timeoutMs);
        throw new InvalidStateStoreError(
          `partition ${partition} of store ${request.store} is on instance ${processId}, which has no query server; ` +
            "set applicationServer on all instances",
        );
      } catch (error) {
        if (!(error instanceof InvalidStateStoreError)) throw error;
        failures.push(error);
      }
    }
    const unassigned = new InvalidStateStoreError(`task ${taskId} has no owner during a rebalance`, true);
    throw failures.find(({ isRetriable }) => isRetriable) ?? failures[0] ?? unassigned;
  }
}
