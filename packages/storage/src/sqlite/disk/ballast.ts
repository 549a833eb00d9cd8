/** A file that only reserves disk space, which is released when the disk is full. */
import { randomBytes } from "node:crypto";
import { open, stat, unlink } from "node:fs/promises";
import { statSync, truncateSync, unlinkSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { BALLAST_FILE } from "../files/file-names.ts";

const CHUNK_BYTES = 1024 * 1024;
/**
 * The pause between synced chunks. One large write would delay commits, whether it is synced immediately or flushed
 * later by the operating system.
 */
const CHUNK_PAUSE_MS = 50;

const START_BYTES = 32 * CHUNK_BYTES;

/** A commit leaves `START_BYTES`, and a start leaves half for the next one. Returns false if there was no ballast. */
export function releaseBallast(dir: string, purpose: "commit" | "start"): boolean {
  const path = join(dir, BALLAST_FILE);
  try {
    const { size } = statSync(path);
    if (size <= CHUNK_BYTES) unlinkSync(path);
    else truncateSync(path, purpose === "start" ? Math.floor(size / 2) : Math.min(size, START_BYTES));
    return true;
  } catch {
    return false;
  }
}

/** Writes the ballast file in chunks, unless it exists. Stops silently on an error or when the signal aborts. */
export async function writeBallast(dir: string, sizeBytes: number, signal: AbortSignal): Promise<void> {
  const path = join(dir, BALLAST_FILE);
  try {
    const existing = await stat(path).catch(() => null);
    if (existing && existing.size >= sizeBytes) return;
    const file = await open(path, "w", 0o600);
    try {
      // Random bytes, because zeros take no space on a compressing file system.
      const chunk = randomBytes(Math.min(CHUNK_BYTES, sizeBytes));
      for (let written = 0; written < sizeBytes; written += chunk.length) {
        if (signal.aborted) return;
        await file.write(chunk, 0, Math.min(chunk.length, sizeBytes - written));
        await file.datasync();
        if (written + chunk.length < sizeBytes) await delay(CHUNK_PAUSE_MS, undefined, { signal, ref: false });
      }
    } finally {
      await file.close();
    }
  } catch {
    await unlink(path).catch(() => {});
  }
}
