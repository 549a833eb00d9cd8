import { type TransformJob, WorkerProcess } from "./worker.ts";

const FINISH_TIMEOUT_MS = 15_000;
/** A worker that ends by itself is not started again at once: what it stumbled over may take a moment. */
const RESTART_AFTER_MS = 200;

/** Runs one worker at a time. When it exits, a successor starts with the same transactional id. */
export class Slot {
  readonly name: string;
  readonly job: TransformJob;
  readonly #command: readonly string[];
  readonly #bootstrapServers: string;
  /** Those whose name another one has now. They must find out by themselves. */
  readonly #replaced = new Set<WorkerProcess>();
  #current!: WorkerProcess;
  #isStopping = false;
  committedRecords = 0;
  transactions = 0;
  /** Not on purpose. */
  aborts = 0;
  /** Those that ended by themselves. */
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
    void worker.ended.then(async (said) => {
      if (this.#replaced.delete(worker) || this.#isStopping) return;
      if (said !== null && !said.startsWith("ended (SIGKILL)")) {
        this.failures++;
        this.lastFailure = said;
        await new Promise((resolve) => setTimeout(resolve, RESTART_AFTER_MS));
      }
      if (!this.#isStopping) this.#start();
    });
  }

  kill(): void {
    this.#current.kill();
  }

  /** Long enough, and its group gives its partitions to another one, whom it then must not disturb. */
  async freeze(forMs: number): Promise<void> {
    const worker = this.#current;
    worker.freeze();
    await new Promise((resolve) => setTimeout(resolve, forMs));
    worker.thaw();
  }

  /** Its successor starts while it is held in the middle of whatever it does; then it goes on. */
  async replace(): Promise<void> {
    const old = this.#current;
    old.freeze();
    this.#replaced.add(old);
    this.#start();
    await this.#current.ready();
    old.thaw();
  }

  /** Ends the worker after its transaction, and whoever else is still there. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    for (const worker of this.#replaced) worker.kill();
    await Promise.all([this.#current.finish(FINISH_TIMEOUT_MS), ...[...this.#replaced].map((worker) => worker.ended)]);
  }
}
