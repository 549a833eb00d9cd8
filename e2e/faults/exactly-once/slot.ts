import { type TransformJob, WorkerProcess } from "./worker.ts";

const FINISH_TIMEOUT_MS = 15_000;
/** The backoff before a failed worker is restarted. */
const RESTART_AFTER_MS = 200;

/** Runs one worker at a time. When it exits, a successor starts with the same transactional id. */
export class Slot {
  readonly name: string;
  readonly job: TransformJob;
  readonly #command: readonly string[];
  readonly #bootstrapServers: string;
  /** Workers whose transactional id was taken over. They must detect that they are fenced. */
  readonly #replaced = new Set<WorkerProcess>();
  #current!: WorkerProcess;
  #isStopping = false;
  committedRecords = 0;
  transactions = 0;
  /** Unplanned aborts. */
  aborts = 0;
  /** Workers that exited without being killed. */
  failures = 0;
  lastFailure = "";

  constructor(name: string, command: readonly string[], bootstrapServers: string, job: TransformJob) {
    this.name = name;
    this.job = job;
    this.#command = command;
    this.#bootstrapServers = bootstrapServers;
    this.#start();
  }

  #start(): void {
    const worker = new WorkerProcess(this.#command, this.#bootstrapServers, this.job, (event) => {
      if (event.event === "committed") {
        this.committedRecords += event.records;
        this.transactions++;
      }
      if (event.event === "aborted" && event.reason !== null) {
        this.aborts++;
        this.lastFailure = event.reason;
      }
    });
    this.#current = worker;
    void worker.ended.then(async (output) => {
      if (this.#replaced.delete(worker) || this.#isStopping) return;
      if (output !== null && !output.startsWith("ended (SIGKILL)")) {
        this.failures++;
        this.lastFailure = output;
        await new Promise((resolve) => setTimeout(resolve, RESTART_AFTER_MS));
      }
      if (!this.#isStopping) this.#start();
    });
  }

  kill(): void {
    this.#current.kill();
  }

  /** If the session expires, the partitions move, and the resumed worker must not affect their new owner. */
  async freeze(forMs: number): Promise<void> {
    const worker = this.#current;
    worker.freeze();
    await new Promise((resolve) => setTimeout(resolve, forMs));
    worker.thaw();
  }

  /** Freezes the worker, starts its successor, and resumes the old one as a zombie. */
  async replace(): Promise<void> {
    const old = this.#current;
    old.freeze();
    this.#replaced.add(old);
    this.#start();
    await this.#current.ready();
    old.thaw();
  }

  /** Stops the worker after its current transaction, and any zombies. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    for (const worker of this.#replaced) worker.kill();
    await Promise.all([this.#current.finish(FINISH_TIMEOUT_MS), ...[...this.#replaced].map((worker) => worker.ended)]);
  }
}
