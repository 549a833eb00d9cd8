/** `stateDir/APPLICATION_ID/SLOT/`: an instance's lock, its process id and its task databases. */
import { randomUUID } from "node:crypto";
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import Database from "better-sqlite3";
import { StreamsError } from "../api/errors.ts";
import type { ChangelogPosition } from "./database-format.ts";
import { deleteTaskDatabase, openTaskDatabase, type TaskDatabase } from "./task-database.ts";

const SLOTS_MAX = 1_000;
const SUFFIX = ".sqlite";
const PROCESS_ID = /^[\da-f-]{36}$/;

/** Users share the temporary directory, except on Windows. */
export function defaultStateDir(): string {
  return resolve(tmpdir(), process.geteuid === undefined ? "vitrine-streams" : `vitrine-streams-${process.geteuid()}`);
}

export class StateDirectory {
  readonly path: string;
  readonly processId: string;
  /** The databases on disk that are not open, by task id. */
  readonly unused = new Map<string, { readonly sinceMs: number; readonly positions: readonly ChangelogPosition[] }>();
  readonly #lock: Database.Database;

  /** Locks the first free slot. */
  constructor({ stateDir, applicationId }: { readonly stateDir: string; readonly applicationId: string }) {
    const parent = join(stateDir, applicationId);
    let slot: ReturnType<typeof lockSlot> | undefined;
    try {
      if (stateDir === defaultStateDir()) createPrivateDirectory(stateDir);
      slot = lockSlot(parent);
      this.path = slot.path;
      this.#lock = slot.lock;
      ignoreInGit(slot.path);
      this.processId = processIdIn(slot.path);
    } catch (cause) {
      slot?.lock.close();
      throw new StreamsError(`cannot use the state directory ${parent}: ${errorMessageOf(cause)}; check stateDir`);
    }
  }

  /** Reads the positions of all databases. None may be open. */
  scan(): void {
    for (const id of this.#taskIds()) {
      if (this.unused.has(id)) continue;
      try {
        this.release(id, openTaskDatabase(this.#pathOf(id)));
      } catch {
        // The error is reported if the task is assigned to this instance.
        this.unused.set(id, { sinceMs: performance.now(), positions: [] });
      }
    }
  }

  open(taskId: string): TaskDatabase {
    this.unused.delete(taskId);
    return openTaskDatabase(this.#pathOf(taskId));
  }

  /** Closes the database, which discards its uncommitted writes. */
  release(taskId: string, database: TaskDatabase): void {
    try {
      this.unused.set(taskId, { sinceMs: performance.now(), positions: database.positions() });
    } finally {
      database.close();
    }
  }

  delete(taskId: string): void {
    this.unused.delete(taskId);
    deleteTaskDatabase(this.#pathOf(taskId));
  }

  /** Returns the ids of the deleted tasks. */
  deleteUnused(delayMs: number): string[] {
    const ids = [...this.unused].flatMap(([id, { sinceMs }]) => (performance.now() - sinceMs >= delayMs ? id : []));
    for (const id of ids) this.delete(id);
    return ids;
  }

  /** The process id stays, so that the next start still fences a crashed predecessor. */
  deleteAll(): void {
    for (const id of this.#taskIds()) this.delete(id);
  }

  close(): void {
    this.#lock.close();
  }

  #taskIds(): string[] {
    return readdirSync(this.path).flatMap((name) => (name.endsWith(SUFFIX) ? name.slice(0, -SUFFIX.length) : []));
  }

  #pathOf(taskId: string): string {
    return join(this.path, taskId + SUFFIX);
  }
}

/** Another user may have created it first, and could then read or replace the state. */
function createPrivateDirectory(path: string): void {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  if (process.geteuid === undefined) return;
  const stats = lstatSync(path);
  if (!stats.isDirectory() || stats.uid !== process.geteuid() || (stats.mode & 0o022) !== 0)
    throw new Error(`${path} must be a directory that this user owns and that no other user can write to`);
}

/** Node has no file locks. SQLite's are released by the operating system when a process dies. */
function lockSlot(parent: string): { readonly path: string; readonly lock: Database.Database } {
  for (let slot = 0; slot < SLOTS_MAX; slot++) {
    const path = join(parent, String(slot));
    mkdirSync(path, { recursive: true, mode: 0o700 });
    const lock = new Database(join(path, "lock"), { timeout: 0 });
    try {
      lock.exec("PRAGMA journal_mode = MEMORY; BEGIN IMMEDIATE");
      return { path, lock };
    } catch (error) {
      lock.close();
      if (!(error instanceof Database.SqliteError) || error.code !== "SQLITE_BUSY") throw error;
    }
  }
  throw new Error(`all ${SLOTS_MAX} slots are locked`);
}

/** Only the slot is ignored, because `stateDir` may hold the user's files too. */
function ignoreInGit(slot: string): void {
  const path = join(slot, ".gitignore");
  // A write to a full disk leaves an empty file.
  if (!existsSync(path) || readFileSync(path).length === 0) writeFileSync(path, "*\n");
}

function processIdIn(directory: string): string {
  const path = join(directory, "process-id");
  const stored = existsSync(path) ? readFileSync(path, "utf8").trim() : "";
  if (PROCESS_ID.test(stored)) return stored;
  const id = randomUUID();
  writeFileSync(path, `${id}\n`, { flush: true });
  return id;
}
