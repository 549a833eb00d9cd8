import { WorkerProcess } from "../exactly-once/worker.ts";
import type { QueueEvent, QueueHistory } from "./history.ts";

interface WorkerOptions {
  readonly command: readonly string[];
  /** Separated by commas. */
  readonly servers: string;
  readonly queue: string;
  readonly history: QueueHistory;
}

/** A worker process, which is replaced when it is killed. */
export class Worker {
  confirmedAccepts = 0;
  kills = 0;
  /** The output of a process that exited without being killed. */
  failure: string | null = null;
  readonly #options: WorkerOptions;
  #process: WorkerProcess<QueueEvent>;
  #killAt: QueueEvent["event"] | null = null;
  #isStopped = false;

  constructor(options: WorkerOptions) {
    this.#options = options;
    this.#process = this.#start();
  }

  /** Kills it when it next has jobs: alternately during their work, and while it acknowledges them. */
  killWhenBusy(): void {
    this.#killAt = this.kills % 2 === 0 ? "delivered" : "accepting";
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#process.kill();
    await this.#process.ended;
  }

  #start(): WorkerProcess<QueueEvent> {
    const { command, servers, queue, history } = this.#options;
    let isKilled = false;
    const started = new WorkerProcess<QueueEvent>(command, servers, { queue }, (event) => {
      history.add(event);
      if (event.event === "confirmed") this.confirmedAccepts += event.jobs.length;
      if (event.event !== this.#killAt) return;
      this.#killAt = null;
      isKilled = true;
      started.kill();
    });
    void started.ended.then((output) => {
      if (this.#isStopped) return;
      if (!isKilled) this.failure = output ?? "it exited with status 0";
      else {
        this.kills++;
        this.#process = this.#start();
      }
    });
    return started;
  }
}
