/**
 * The pause that lets a backup see all log directories at one instant (L86). The backup command and the storage thread
 * exchange two small files in the log directory, so a pause needs the same file permissions as reading the data, and
 * works for every kind of node.
 *
 *   request: "ID prepare" -> reply: "ID prepare" -> request: "ID pause" -> reply: "ID pause" -> request removed
 */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pause } from "../transfer/thread-clock.ts";

export const BACKUP_REQUEST_FILE = "backup-request";
export const BACKUP_REPLY_FILE = "backup-reply";
/** Far below the timeouts of broker sessions and of the quorum. */
export const PAUSE_MS_MAX = 500;
const PREPARED_MS_MAX = 10_000;
const POLL_MS = 2;

export type BackupStep = "prepare" | "pause";

export interface BackupMessage {
  /** Identifies one attempt of one backup. */
  readonly id: string;
  readonly step: BackupStep;
}

/** Returns null if the file is missing or unreadable. */
export function readBackupMessage(path: string): BackupMessage | null {
  try {
    const [id = "", step] = existsSync(path) ? readFileSync(path, "latin1").split(" ") : [];
    return step === "prepare" || step === "pause" ? { id, step } : null;
  } catch {
    return null;
  }
}

/** Writes the message atomically; null removes it. Returns false on failure, which costs only the pause (L85). */
export function writeBackupMessage(path: string, message: BackupMessage | null): boolean {
  try {
    if (message === null) rmSync(path, { force: true });
    else {
      writeFileSync(`${path}.new`, `${message.id} ${message.step}`);
      renameSync(`${path}.new`, path);
    }
    return true;
  } catch {
    return false;
  }
}

export interface BackupHooks {
  /** Makes the open files ready for readers. It is called repeatedly until the pause. */
  prepare(): void;
  /** Called when the pause has ended or was abandoned. */
  finish(): void;
}

/** The storage thread's side. It runs between transactions, so blocking the thread pauses all commits. */
export class BackupPause {
  readonly #requestPath: string;
  readonly #replyPath: string;
  readonly #hooks: BackupHooks;
  #lastId = "";
  #timer: NodeJS.Timeout | null = null;

  constructor(dir: string, hooks: BackupHooks) {
    this.#requestPath = join(dir, BACKUP_REQUEST_FILE);
    this.#replyPath = join(dir, BACKUP_REPLY_FILE);
    this.#hooks = hooks;
  }

  /** Checks for a new request. Each request causes at most one pause. */
  poll(): void {
    if (this.#timer !== null) return;
    const request = readBackupMessage(this.#requestPath);
    if (request?.step !== "prepare" || request.id === this.#lastId) return;
    const { id } = request;
    this.#lastId = id;
    this.#hooks.prepare();
    if (!writeBackupMessage(this.#replyPath, request)) return this.#hooks.finish();
    const deadlineMs = performance.now() + PREPARED_MS_MAX;
    this.#timer = setInterval(() => {
      const step = this.#requestedStep(id);
      if (step !== null) this.#hooks.prepare();
      if (step === "prepare" && performance.now() < deadlineMs) return;
      if (step === "pause") this.#pause(id);
      this.stop();
    }, POLL_MS);
  }

  /** Abandons the current request, if any. */
  stop(): void {
    if (this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
    this.#hooks.finish();
    writeBackupMessage(this.#replyPath, null);
    // A killed command leaves its request behind.
    if (this.#requestedStep(this.#lastId) !== null) writeBackupMessage(this.#requestPath, null);
  }

  #pause(id: string): void {
    const deadlineMs = performance.now() + PAUSE_MS_MAX;
    writeBackupMessage(this.#replyPath, { id, step: "pause" });
    while (this.#requestedStep(id) === "pause" && performance.now() < deadlineMs) pause(POLL_MS);
  }

  #requestedStep(id: string): BackupStep | null {
    const request = readBackupMessage(this.#requestPath);
    return request?.id === id ? request.step : null;
  }
}
