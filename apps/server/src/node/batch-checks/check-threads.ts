/**
 * The broker's `BatchChecks`, run in threads: decompressing a batch can take hundreds of milliseconds, which is too
 * long for a turn.
 */
import { availableParallelism } from "node:os";
import { Worker } from "node:worker_threads";
import type { BatchChecks } from "@vitrine/broker";
import { invariant, type Logger, retainMemory } from "@vitrine/core";
import type { DeadLetterBatch, DeadLetterSpec, ProduceCheck, ProduceRules } from "@vitrine/protocol";
import { copyInto } from "@vitrine/protocol/copy-into";
import type { SchemaIds, SchemaRules } from "@vitrine/protocol/produce-check";
import { isBatchError, readBatchMetadata } from "@vitrine/protocol/batch";
import {
  type CheckResponse,
  type CheckRequest,
  type DeadLetterRequest,
  type DeadLetterResponse,
  failedCheck,
} from "./messages.ts";

/** One CPU is left for the broker's main thread. Beyond four threads, the disk is the bottleneck. */
const THREADS_MAX = Math.min(4, Math.max(1, availableParallelism() - 1));

interface Pending {
  readonly records: Uint8Array;
  readonly rules: ProduceRules;
  readonly onChecked: (check: ProduceCheck) => void;
}

interface CheckThread {
  readonly worker: Worker;
  readonly pending: Map<number, Pending>;
  readonly building: Map<number, (batch: DeadLetterBatch | null) => void>;
  /** Sent in one message at the end of this turn. */
  unsent: CheckRequest[];
}

export interface CheckThreadsOptions {
  /** Allocates the store's shared memory. Batches outside it are copied there, which saves the store a later copy. */
  readonly allocate: (sizeBytes: number) => Uint8Array;
  readonly logger: Logger;
  /** Validates the schema IDs that records use; null if they are valid. */
  readonly checkSchemaIds: (rules: SchemaRules, ids: SchemaIds) => Promise<ProduceCheck | null>;
}

/** Threads start on demand; most nodes never need one. */
export class CheckThreads implements BatchChecks {
  /** A round trip to a thread costs about as much CPU time as decompressing this many bytes. */
  readonly inlineBytesMax = 1024;
  readonly #options: CheckThreadsOptions;
  readonly #threads = new Set<CheckThread>();
  #lastId = 0;
  #closed = false;

  constructor(options: CheckThreadsOptions) {
    this.#options = options;
  }

  check(records: Uint8Array, rules: ProduceRules, onChecked: (check: ProduceCheck) => void): void {
    if (this.#closed) return;
    const shared = this.#shared(records);
    const { buffer: memory, byteOffset: at, length } = shared;
    invariant(memory instanceof SharedArrayBuffer, "the store allocates shared memory");
    const thread = this.#leastBusy();
    const id = ++this.#lastId;
    thread.pending.set(id, { records: shared, rules, onChecked });
    if (thread.unsent.push({ id, memory, at, length, rules }) > 1) return;
    process.nextTick(() => {
      thread.worker.postMessage(thread.unsent);
      thread.unsent = [];
    });
  }

  buildDeadLetters(source: Uint8Array, spec: DeadLetterSpec, onBuilt: (batch: DeadLetterBatch | null) => void): void {
    if (this.#closed) return;
    const { worker, building } = this.#leastBusy();
    const request: DeadLetterRequest = { id: ++this.#lastId, source, spec };
    building.set(request.id, onBuilt);
    worker.postMessage(request);
  }

  /** Stops the threads; pending checks never complete. */
  async close(): Promise<void> {
    this.#closed = true;
    await Promise.all([...this.#threads].map(({ worker }) => worker.terminate()));
  }

  #shared(records: Uint8Array): Uint8Array {
    if (records.buffer instanceof SharedArrayBuffer) return records;
    const copy = this.#options.allocate(records.length);
    copyInto(copy, records);
    return copy;
  }

  #leastBusy(): CheckThread {
    let best: CheckThread | null = null;
    for (const thread of this.#threads) if (!best || loadOf(thread) < loadOf(best)) best = thread;
    if (best && (loadOf(best) === 0 || this.#threads.size >= THREADS_MAX)) return best;
    return this.#start();
  }

  #start(): CheckThread {
    const worker = new Worker(new URL("./check-thread.ts", import.meta.url), { name: "vitrine checks" });
    const thread: CheckThread = { worker, pending: new Map(), building: new Map(), unsent: [] };
    this.#threads.add(thread);
    let reason = "the validation thread exited";
    worker.on("message", (responses: readonly CheckResponse[] | DeadLetterResponse) => {
      if ("result" in responses) return this.#built(thread, responses);
      for (const response of responses) this.#onResponse(thread, response);
    });
    worker.on("error", (error) => (reason = `the validation thread exited: ${String(error)}`));
    worker.on("exit", () => {
      this.#threads.delete(thread);
      for (const id of thread.pending.keys()) this.#complete(thread, id, failedCheck(reason));
      for (const id of thread.building.keys()) this.#built(thread, { id, result: reason });
    });
    return thread;
  }

  #built({ building }: CheckThread, { id, result }: DeadLetterResponse): void {
    const onBuilt = building.get(id);
    building.delete(id);
    if (this.#closed) return;
    if (typeof result === "string") this.#options.logger("error", `dead letters could not be built: ${result}`);
    onBuilt?.(typeof result === "string" ? null : result);
  }

  #onResponse(thread: CheckThread, { id, check, schemaIds }: CheckResponse): void {
    const schemas = thread.pending.get(id)?.rules.schemas;
    if (schemas === undefined || schemaIds === undefined) return this.#complete(thread, id, check);
    this.#options.checkSchemaIds(schemas, schemaIds).then(
      (rejection) => this.#complete(thread, id, rejection ?? check),
      (error: unknown) => this.#complete(thread, id, failedCheck(String(error))),
    );
  }

  #complete({ pending }: CheckThread, id: number, check: ProduceCheck | "unchanged"): void {
    const request = pending.get(id);
    // The thread exited during the schema lookup, which already failed this check.
    if (request === undefined) return;
    const { records, onChecked } = request;
    pending.delete(id);
    if (this.#closed) return;
    if (check !== "unchanged" && !check.ok && check.error === "UNKNOWN_SERVER_ERROR")
      this.#options.logger("error", check.message);
    // Shared memory returns from a thread as a different object, whose references are not counted (L100).
    if (check !== "unchanged" && check.ok && check.bytes.buffer instanceof SharedArrayBuffer)
      retainMemory(records.buffer);
    onChecked(check === "unchanged" ? unchanged(records) : check);
  }
}

function loadOf({ pending, building }: CheckThread): number {
  return pending.size + building.size;
}

function unchanged(bytes: Uint8Array): ProduceCheck {
  const meta = readBatchMetadata(bytes);
  invariant(!isBatchError(meta), "a validated batch cannot be parsed");
  return { ok: true, bytes, meta, decodedRecords: 0 };
}
