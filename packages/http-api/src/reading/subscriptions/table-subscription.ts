/** Relays the changes of a SQL table to a live connection, and resumes them after any failure that may pass. */
import type { Problem, SubTableFrame } from "@vitrine/api";
import { Backoff } from "@vitrine/kafka-client";
import { toProblem } from "../../errors/to-problem.ts";
import { Latch } from "../../latch.ts";
import type { TableStream } from "../../services/table-stream.ts";
import type { RecordSocket } from "./record-flow.ts";

const RETRY = { timeoutMs: Infinity, backoffMs: 100, backoffMaxMs: 2_000 } as const;
/** Room can also come from other sockets, because their unsent bytes share a limit. */
const ROOM_CHECK_MS = 250;
const NO_SUCH_TABLE = 40400;

export class TableSubscription {
  readonly frame: SubTableFrame;
  readonly #socket: RecordSocket;
  readonly #closed = new AbortController();
  readonly #drained = new Latch();
  #cursor: string | undefined;

  constructor(frame: SubTableFrame, socket: RecordSocket) {
    this.frame = frame;
    this.#socket = socket;
    this.#cursor = frame.cursor;
  }

  /** Resolves when the subscription has ended. Never rejects. */
  async run(stream: TableStream): Promise<void> {
    const { signal } = this.#closed;
    const backoff = new Backoff({ ...RETRY, signal });
    let reported: string | undefined;
    do {
      let wasRunning = false;
      try {
        for await (const events of stream(this.frame.table, this.#cursor, signal))
          for (const { event, id, data } of events) {
            await this.#send(event!, data, id);
            this.#cursor = id ?? this.#cursor;
            [reported, wasRunning] = [undefined, true];
            if (event === "caught-up") backoff.reset();
          }
      } catch (error) {
        if (signal.aborted) return;
        const problem = toProblem(error);
        if (!mayPass(problem, wasRunning)) return this.#socket.ended(this.frame.id, problem);
        // A table that is created again starts with a snapshot.
        if (problem["error_code"] === NO_SUCH_TABLE) this.#cursor = undefined;
        if (problem.detail !== reported) await this.#send("waiting", JSON.stringify(problem));
        reported = problem.detail;
      }
    } while (await backoff.wait());
  }

  /** Called when the socket has drained. */
  wake(): void {
    this.#drained.open();
  }

  close(): void {
    this.#closed.abort();
    this.wake();
  }

  /** While a slow client is waited for, the service's stream is not read, and the service merges the changes. */
  async #send(event: string, data: string, cursor?: string): Promise<void> {
    while (this.#socket.roomBytes() === 0 && !this.#closed.signal.aborted) await this.#drained.wait(ROOM_CHECK_MS);
    if (this.#closed.signal.aborted) return;
    const head = JSON.stringify({ t: "table", id: this.frame.id, event, cursor });
    this.#socket.send(`${head.slice(0, -1)},"data":${data}}`);
  }
}

/** An error in a running stream, such as that of a dropped table, is final only if the next request gets it too. */
function mayPass(problem: Problem, wasRunning: boolean): boolean {
  return problem.retriable || wasRunning || problem["error_code"] === NO_SUCH_TABLE;
}
