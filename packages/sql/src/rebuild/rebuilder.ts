/** Takes the next step of every rebuild in the catalog, and knows its progress (XB10, XB11). */
import { errorMessageOf, type Principal } from "@vitrine/core";
import { sleep } from "@vitrine/kafka-client";
import type { CatalogState, StoredQuery } from "../catalog/catalog-state.ts";
import { awaitedBy } from "./order.ts";
import type { CommandLog } from "../server/command-log.ts";
import type { ApplicationHost } from "../server/query-application.ts";
import type { RestartParts } from "../server/restarts.ts";
import { compute, deleteObsolete, start, type StepContext } from "./steps.ts";

const RETRY_MS = 250;
const RETRY_MAX_MS = 15_000;

export interface RebuilderParts {
  readonly host: ApplicationHost;
  readonly commands: CommandLog;
  readonly partsFor: (creator: Principal, signal: AbortSignal) => RestartParts;
}

interface Worker {
  readonly stop: AbortController;
  progress: string;
}

const stepKeyOf = ({ definition, rebuild }: StoredQuery) => `${definition.id} ${rebuild?.id} ${rebuild?.phase}`;

/** The steps of the other phases delete results, so PAUSE holds them (XB11). */
const isHeld = ({ isPaused, rebuild }: StoredQuery) => isPaused && rebuild?.phase !== "computing";

export class Rebuilder {
  readonly #parts: RebuilderParts;
  readonly #workers = new Map<string, Worker>();

  constructor(parts: RebuilderParts) {
    this.#parts = parts;
  }

  /** What the rebuild of the query is doing; null if it has none. */
  progressOf(query: StoredQuery): string | null {
    if (query.rebuild === undefined) return null;
    const idle = isHeld(query) ? "waiting" : "waiting for the rebuild of its sources";
    const progress = this.#workers.get(stepKeyOf(query))?.progress ?? idle;
    return query.isPaused ? `${progress}; it is paused, so run RESUME ${query.definition.id}` : progress;
  }

  reconcile(state: CatalogState): void {
    const canWrite = state.problem === null && !this.#parts.host.engine.isReadOnly;
    const rebuilt = [...state.queries.values()].filter(({ rebuild }) => canWrite && rebuild !== undefined);
    const due = rebuilt.filter((query) => query.rebuild!.phase !== "waiting" || awaitedBy(query, rebuilt).length === 0);
    this.#run(new Map(due.filter((query) => !isHeld(query)).map((query) => [stepKeyOf(query), query])));
  }

  close(): void {
    this.#run(new Map());
  }

  #run(due: ReadonlyMap<string, StoredQuery>): void {
    for (const [key, { stop }] of this.#workers) {
      if (due.has(key)) continue;
      stop.abort();
      this.#workers.delete(key);
    }
    for (const [key, query] of due) {
      if (this.#workers.has(key)) continue;
      const worker = { stop: new AbortController(), progress: "starting" };
      this.#workers.set(key, worker);
      void this.#work(query, worker);
    }
  }

  /** Never rejects. */
  async #work(query: StoredQuery, worker: Worker): Promise<void> {
    const { host, commands, partsFor } = this.#parts;
    const { signal } = worker.stop;
    const { id } = query.definition;
    const rebuild = query.rebuild!;
    const isCurrent = ({ queries }: CatalogState) =>
      queries.has(id) && stepKeyOf(queries.get(id)!) === stepKeyOf(query);
    let lastError = "";
    const context: StepContext = {
      ...partsFor(query.creator, signal),
      host,
      query,
      signal,
      isCurrent,
      confirm: async () => {
        await commands.sync();
        if (!isCurrent(commands.state)) throw new Error("another server has taken this step");
        if (isHeld(commands.state.queries.get(id)!)) throw new Error("the query is paused");
        signal.throwIfAborted();
      },
      report: (progress) =>
        (worker.progress = lastError === "" ? progress : `${progress}; retrying after: ${lastError}`),
    };
    for (let delayMs = RETRY_MS; !signal.aborted; delayMs = Math.min(2 * delayMs, RETRY_MAX_MS)) {
      try {
        if (rebuild.phase === "waiting") await start(context);
        else await (rebuild.phase === "computing" ? compute : deleteObsolete)(rebuild.start.offsets, context);
      } catch (error) {
        if (signal.aborted) return;
        const message = errorMessageOf(error);
        if (message !== lastError) host.log("warn", `the rebuild of query ${id} retries a step: ${message}`);
        lastError = message;
        context.report("interrupted");
      }
      // Two servers that fence each other must not retry at the same time.
      await sleep(delayMs * (1 + Math.random()), signal);
    }
  }
}
