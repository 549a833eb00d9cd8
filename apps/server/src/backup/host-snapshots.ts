/** A broker's side of a bundle's backup: relays each step to a snapshot process (BK4). */
import type { ChildProcess } from "node:child_process";
import { createReadStream } from "node:fs";
import { Readable } from "node:stream";
import type { BackupSource } from "@vitrine/http-api";
import { IDLE_MS_MAX, type SnapshotReply, transferFileOf } from "./snapshot-protocol.ts";
import { forkProgram } from "../replaced-installation.ts";

const ENDED = "its snapshot has ended, because another backup began, the broker restarted or the transfer stalled";

interface Session {
  readonly id: string;
  readonly child: ChildProcess;
  readonly idleTimer: NodeJS.Timeout;
  onReply: ((reply: SnapshotReply) => void) | null;
}

export class HostSnapshots implements BackupSource {
  readonly #logDir: string;
  readonly #hostDir: string;
  #session: Session | null = null;
  #exited = Promise.resolve();

  constructor(logDir: string, hostDir: string) {
    this.#logDir = logDir;
    this.#hostDir = hostDir;
  }

  async open(): Promise<string> {
    while (this.#session !== null) await this.#close();
    const child = forkProgram(new URL("./snapshot-main.ts", import.meta.url), [this.#logDir, this.#hostDir]);
    const idleTimer = setTimeout(() => child.kill(), IDLE_MS_MAX).unref();
    const session: Session = { id: crypto.randomUUID(), child, idleTimer, onReply: null };
    this.#session = session;
    child.on("message", (reply: SnapshotReply) => session.onReply?.(reply));
    this.#exited = new Promise<string>((resolve) => {
      child.once("exit", () => resolve(ENDED)).on("error", ({ message }) => resolve(message));
    }).then((error) => {
      clearTimeout(idleTimer);
      this.#session = null;
      session.onReply?.({ error });
    });
    // Waits for the process to start, so that all hosts prepare at the same time.
    await this.run(session.id, "release");
    return session.id;
  }

  async run(id: string, step: string): Promise<unknown> {
    const session = this.#session;
    if (session?.id !== id) throw new Error(ENDED);
    if (step === "close") return this.#close();
    if (session.onReply !== null) throw new Error("the previous step is still running");
    session.idleTimer.refresh();
    const reply = await new Promise<SnapshotReply>((resolve) => {
      session.onReply = resolve;
      session.child.send(step);
    });
    session.onReply = null;
    if ("error" in reply) throw new Error(reply.error);
    return step === "next-file" ? Readable.from(this.#chunks(session), { objectMode: false }) : reply.result;
  }

  async *#chunks({ idleTimer }: Session): AsyncGenerator<Buffer> {
    for await (const chunk of createReadStream(transferFileOf(this.#logDir))) {
      idleTimer.refresh();
      yield chunk as Buffer;
    }
  }

  #close(): Promise<void> {
    this.#session?.child.kill();
    return this.#exited;
  }
}
