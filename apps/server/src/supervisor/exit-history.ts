/** Records the unexpected exits of a supervisor and its children, for the problem list (UE1 to UE4). */
import type { ChildProcess } from "node:child_process";
import { mkdirSync, statSync, utimesSync } from "node:fs";
import { utimes } from "node:fs/promises";
import { dirname, join } from "node:path";
import { errorMessageOf, EXIT_LISTED_MS, type ExitedProcess, type UnexpectedExits } from "@vitrine/core";
import { readIfExists, removeFile, writeAtomically } from "../data-directory/atomic-file.ts";
import { causeOfError, type ExitDiagnosis } from "./exit-reason.ts";

export const EXITS_FILE = "exits.json";

const HEARTBEAT_MS = 10_000;
const DETAIL_CHARS_MAX = 400;
const SUPERVISOR: ExitedProcess = { type: "supervisor", id: "", name: "the supervisor" };

interface StoredExits {
  /** Set from readiness until the shutdown begins. The file's modification time is then a heartbeat. */
  readonly isRunning: boolean;
  readonly exits: readonly UnexpectedExits[];
}

interface ExitHistoryOptions extends Pick<UnexpectedExits, "host" | "hostNode"> {
  /** The caller must hold its lock. */
  readonly dataDir: string;
  readonly warn: (text: string) => void;
}

export class ExitHistory {
  readonly #options: ExitHistoryOptions;
  readonly #file: string;
  readonly #children = new Set<ChildProcess>();
  #exits: readonly UnexpectedExits[] = [];
  /** Null unless the supervisor is running. */
  #stopWatching: (() => void) | null = null;
  #isClosed = false;

  constructor(options: ExitHistoryOptions) {
    this.#options = options;
    this.#file = join(options.dataDir, "logs", EXITS_FILE);
    try {
      const text = readIfExists(this.#file);
      if (text === null) return;
      const { isRunning, exits } = JSON.parse(text) as StoredExits;
      this.#exits = exits.filter(({ process }) => typeof process.name === "string");
      if (!isRunning) return;
      const detail = `It was last seen running at that time, and ended within the next ${HEARTBEAT_MS / 1000} s`;
      const lastSeenMs = Math.round(statSync(this.#file).mtimeMs);
      this.record(SUPERVISOR, { cause: "vanished", detail, outputFile: null }, lastSeenMs);
    } catch (error) {
      options.warn(`Cannot read ${this.#file} (${errorMessageOf(error)}), so earlier crashes are not listed.`);
    }
  }

  readonly recent = (): readonly UnexpectedExits[] => recentOf(this.#exits);

  /** Sends the list to a child now and after each change. Children do not read the file, since a disk can stall. */
  attach(child: ChildProcess): void {
    this.#children.add(child);
    child.once("close", () => this.#children.delete(child));
    if (this.#exits.length > 0) this.#send(child);
  }

  record(process: ExitedProcess, { cause, detail, outputFile }: ExitDiagnosis, atMs = Date.now()): void {
    if (this.#isClosed) return;
    const { host, hostNode } = this.#options;
    const recent = this.recent();
    const before = recent.find((one) => one.process.name === process.name);
    const times = { count: (before?.count ?? 0) + 1, firstMs: before?.firstMs ?? atMs, lastMs: atMs };
    const latest = { process, host, hostNode, ...times, cause, detail: detail.slice(0, DETAIL_CHARS_MAX), outputFile };
    this.#exits = [...recent.filter((one) => one !== before), latest];
    for (const child of this.#children) this.#send(child);
    this.#save();
  }

  /** From now until `close`, an end of this process is unexpected. */
  watchOwnProcess(): void {
    // On Windows, `vitrine down` can only terminate the process, which would look like a crash.
    if (this.#isClosed || this.#stopWatching !== null || process.platform === "win32") return;
    let uncaught: string | null = null;
    const onUncaught = (error: unknown) => void (uncaught = String(error));
    const onExit = (code: number) => {
      const detail = uncaught ?? `exit code ${code}`;
      this.record(SUPERVISOR, { cause: causeOfError(detail), detail, outputFile: null });
      this.close();
    };
    // A failure only makes the time of an exit less exact, and `#save` reports a file that cannot be written.
    const touch = () => void utimes(this.#file, new Date(), new Date()).catch(() => {});
    const heartbeat = setInterval(touch, HEARTBEAT_MS).unref();
    process.on("uncaughtExceptionMonitor", onUncaught).on("exit", onExit);
    this.#stopWatching = () => {
      clearInterval(heartbeat);
      process.off("uncaughtExceptionMonitor", onUncaught).off("exit", onExit);
    };
    this.#save();
  }

  /** Call it when a shutdown begins, because a shutdown that takes too long ends with a kill. */
  close(): void {
    this.#isClosed = true;
    if (this.#stopWatching === null) return;
    this.#stopWatching();
    this.#stopWatching = null;
    this.#save();
  }

  #send(child: ChildProcess): void {
    // A send fails only if the child is exiting, and its successor gets the list.
    if (child.connected) child.send({ type: "exits", exits: this.#exits }, () => {});
  }

  #save(): void {
    const stored: StoredExits = { isRunning: this.#stopWatching !== null, exits: this.recent() };
    try {
      if (!stored.isRunning && stored.exits.length === 0) return removeFile(this.#file);
      mkdirSync(dirname(this.#file), { recursive: true, mode: 0o700 });
      writeAtomically(this.#file, stored);
    } catch (error) {
      this.#options.warn(`Cannot update ${this.#file} (${errorMessageOf(error)}), so a restart forgets crashes.`);
      if (this.#isClosed) this.#expireHeartbeat();
    }
  }

  /** On a full disk, a file that still says "running" would turn this shutdown into a crash. */
  #expireHeartbeat(): void {
    try {
      utimesSync(this.#file, 0, 0);
    } catch {
      // The caller has reported the file.
    }
  }
}

/** The child's end. Call it with the other IPC handlers, because the first one receives the queued messages. */
export function followSupervisorExits(): () => readonly UnexpectedExits[] {
  let exits: readonly UnexpectedExits[] = [];
  process.on("message", (message: { readonly type?: string; readonly exits: readonly UnexpectedExits[] }) => {
    if (message.type === "exits") ({ exits } = message);
  });
  return () => recentOf(exits);
}

/** An exit far in the future was recorded before the clock was corrected, and must not be listed until then. */
function recentOf(exits: readonly UnexpectedExits[]): readonly UnexpectedExits[] {
  return exits.filter(({ lastMs }) => Math.abs(Date.now() - lastMs) < EXIT_LISTED_MS);
}
