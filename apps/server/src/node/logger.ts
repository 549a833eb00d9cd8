/** A node's logger: pino writes JSON lines to a file in the data directory, or to standard output. */
import { mkdirSync, renameSync, statSync } from "node:fs";
import { dirname } from "node:path";
import type { Logger } from "@vitrine/core";
import { destination, pino } from "pino";

/** Lines that would exceed this buffer size are dropped. */
const BUFFERED_BYTES_MAX = 1 << 20;
/** At this size the file is rotated to `NAME.log.1`, replacing the previous one. */
export const FILE_BYTES_MAX = 16 << 20;

type Destination = ReturnType<typeof destination>;

export interface NodeLogger {
  readonly write: Logger;
  /** Writes buffered lines; call it before the process exits. */
  flush(): void;
}

export function openLogger(options: { file: string | null; level: string; node: number | string }): NodeLogger {
  const { file, level, node } = options;
  if (file !== null) mkdirSync(dirname(file), { recursive: true });
  const out = destination({ dest: file ?? 1, sync: false, minLength: 0, maxLength: BUFFERED_BYTES_MAX });
  // On a full disk a synchronous flush would block forever, so it is skipped while writes fail.
  let cannotWrite = false;
  out.on("error", () => (cannotWrite = true));
  out.on("write", () => (cannotWrite = false));
  if (file !== null) rotateWhenFull(out, file);
  const logger = pino({ level, base: { node }, timestamp: () => `,"time":"${new Date().toISOString()}"` }, out);
  return {
    write: (severity, message, fields) => logger[severity](fields ?? {}, message),
    flush() {
      if (cannotWrite) return;
      try {
        out.flushSync();
      } catch {
        // The file is not open, so there is nothing to flush.
      }
    },
  };
}

function rotateWhenFull(out: Destination, file: string): void {
  let sizeBytes = 0;
  out.on("ready", () => (sizeBytes = statSync(file, { throwIfNoEntry: false })?.size ?? 0));
  out.on("write", (writtenBytes) => {
    sizeBytes += writtenBytes;
    if (sizeBytes < FILE_BYTES_MAX) return;
    sizeBytes = 0;
    try {
      renameSync(file, `${file}.1`);
      out.reopen();
    } catch {
      // Windows cannot rename an open file. Rotation is retried after another FILE_BYTES_MAX.
    }
  });
}
