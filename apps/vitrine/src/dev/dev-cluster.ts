import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { INSTALLATION } from "../../../server/src/installation.ts";
import { parseUpEvent, type ReadyEvent, untilReady } from "../../../server/src/up/up-events.ts";
import { buildForPages } from "../build-for-pages.ts";
import { ROOT } from "../root.ts";

const STOP_TIMEOUT_MS = 30_000;

export interface DevClusterListener {
  onReady(ready: ReadyEvent): void;
  onWarning(message: string): void;
  /** The cluster failed to start, or exited on its own. */
  onFailure(message: string): void;
}

/**
 * Runs `vitrine up` from the checkout, one instance at a time.
 *
 * It runs the TypeScript sources, not a build. Node replaces their types with spaces, so every position in a stack
 * trace or a debugger is the position in the source file, in all processes and threads, without source maps.
 */
export class DevCluster {
  readonly #args: readonly string[];
  readonly #listener: DevClusterListener;
  #current: ChildProcess | null = null;
  #stopped: Promise<void> = Promise.resolve();
  /** Only the latest of several overlapping restarts starts a cluster. */
  #generation = 0;

  constructor(args: readonly string[], listener: DevClusterListener) {
    this.#args = args;
    this.#listener = listener;
  }

  restart(): void {
    const stopped = this.stop();
    const generation = this.#generation;
    // Browsers cannot run the sources, so `/client.js` is the one part that is built.
    const built = buildForPages(dirname(INSTALLATION.clientFile)).catch((error: unknown) =>
      this.#listener.onWarning(`The browser client was not built: ${(error as Error).message}`),
    );
    void Promise.all([stopped, built]).then(() => (generation === this.#generation ? this.#start() : undefined));
  }

  stop(): Promise<void> {
    this.#generation++;
    if (this.#current !== null) this.#stopped = terminate(this.#current);
    this.#current = null;
    return this.#stopped;
  }

  #start(): void {
    const child = spawn(process.execPath, [join(ROOT, "apps/cli/src/main.ts"), "up", "--json", ...this.#args], {
      // Ctrl-C reaches only this process, which then stops the cluster. The IPC channel stops it if this one is killed.
      detached: true,
      stdio: ["ignore", "pipe", "pipe", "ipc"],
      windowsHide: true,
    });
    this.#current = child;
    void this.#follow(child);
  }

  async #follow(child: ChildProcess): Promise<void> {
    const ready = await untilReady(child, (message) => this.#listener.onWarning(message));
    if (child !== this.#current) return;
    if (!ready.ok) return this.#listener.onFailure(ready.message);
    this.#listener.onReady(ready.value);
    // A process that is killed writes nothing itself.
    createInterface({ input: child.stdout! }).on("line", (line) => {
      const event = parseUpEvent(line);
      if (event?.event === "process" && child === this.#current)
        this.#listener.onWarning(`${event.name} ${event.what}`);
    });
    child.once("exit", (code, signal) => {
      if (child === this.#current) this.#listener.onFailure(`The cluster exited (${signal ?? `code ${code}`}).`);
    });
  }
}

async function terminate(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const timer = setTimeout(() => child.kill("SIGKILL"), STOP_TIMEOUT_MS);
  child.kill("SIGTERM");
  await once(child, "exit");
  clearTimeout(timer);
}
