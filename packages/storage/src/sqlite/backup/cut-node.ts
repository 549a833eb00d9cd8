/** One node's part in a consistent cut. Arguments and results are plain JSON, so the node can be on another host. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import {
  BACKUP_REPLY_FILE,
  BACKUP_REQUEST_FILE,
  type BackupMessage,
  PAUSE_MS_MAX,
  readBackupMessage,
  writeBackupMessage,
} from "./backup-pause.ts";
import { DirectorySnapshot, readLogEnds } from "./directory-snapshot.ts";

/** A running node checks for a request every 500 ms. */
const PREPARE_MS = 2_000;

export interface CutNode {
  /** For messages. */
  readonly dir: string;
  /** Begins an attempt, and returns whether the node responded. */
  prepare(mayRun: boolean): Promise<boolean>;
  logEnds(): Promise<[partition: string, end: number][]>;
  holdSealed(): Promise<void>;
  /** Pauses the node if it responded, and captures its files. */
  capture(): Promise<void>;
  isCurrent(): Promise<boolean>;
  resume(): Promise<void>;
  /** Gives up the attempt's files. */
  release(): Promise<void>;
}

/** It must not run in the node's process: closing a database file there would release the node's POSIX locks. */
export class LocalCutNode implements CutNode {
  readonly dir: string;
  readonly snapshot: DirectorySnapshot;
  #id = "";
  #isRunning = false;

  constructor(dir: string) {
    this.dir = dir;
    this.snapshot = new DirectorySnapshot(dir);
  }

  async prepare(mayRun: boolean): Promise<boolean> {
    this.#id = crypto.randomUUID();
    return (this.#isRunning = await this.#request("prepare", mayRun ? PREPARE_MS : 0));
  }

  async logEnds(): Promise<[string, number][]> {
    return [...readLogEnds(this.dir)];
  }

  async holdSealed(): Promise<void> {
    this.snapshot.holdSealed();
  }

  async capture(): Promise<void> {
    if (this.#isRunning) await this.#request("pause", PAUSE_MS_MAX);
    this.snapshot.capture({ isRunning: this.#isRunning });
  }

  async isCurrent(): Promise<boolean> {
    return this.snapshot.isCurrent();
  }

  async resume(): Promise<void> {
    const path = join(this.dir, BACKUP_REQUEST_FILE);
    if (readBackupMessage(path)?.id === this.#id) writeBackupMessage(path, null);
  }

  async release(): Promise<void> {
    this.snapshot.release();
  }

  /** Returns whether the node confirmed the step in time. */
  async #request(step: BackupMessage["step"], withinMs: number): Promise<boolean> {
    if (!writeBackupMessage(join(this.dir, BACKUP_REQUEST_FILE), { id: this.#id, step })) return false;
    for (const deadlineMs = performance.now() + withinMs; ; await delay(1)) {
      const reply = readBackupMessage(join(this.dir, BACKUP_REPLY_FILE));
      if (reply?.id === this.#id && reply.step === step) return true;
      if (performance.now() >= deadlineMs) return false;
    }
  }
}
