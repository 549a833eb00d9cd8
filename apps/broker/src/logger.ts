/** A node's logger: pino writes JSON lines to a file in the data directory, or to standard output. */
import { mkdirSync, renameSync, statSync } from "node:fs";
import { dirname } from "node:path";
import type { Logger } from "@vitrine/broker";
import { destination, pino } from "pino";

/** Lines that wait to be written; beyond it they are dropped. */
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
  // On a full disk a synchronous flush would wait for room for ever: while lines cannot be written, they wait in memory or are dropped.
  let cannotWrite = false;
  out.on("error", () => (cannotWrite = true));
  out.on("write", () => (cannotWrite = false));
  if (file !== null) putAsideWhenLong(out, file);
  const logger = pino({ level, base: { node }, timestamp: () => `,"time":"${new Date().toISOString()}"` }, out);
  return {
    write: (severity, message, fields) => logger[severity](fields ?? {}, message),
    flush() {
      if (cannotWrite) return;
      try {
        out.flushSync();
      } catch {
        // Not open yet, or closed: nothing to lose.
      }
    },
  };
}

function putAsideWhenLong(out: Destination, file: string): void {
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
      // Windows lets nobody rename an open file; it is tried again after as many bytes more.
    }
  });
}
