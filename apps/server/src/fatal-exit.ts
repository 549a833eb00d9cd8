import { closeSync, openSync } from "node:fs";
import { devNull } from "node:os";
import { errorCodeOf } from "./outcome.ts";

/** The operation that failed has closed its own files again, so a few descriptors are free even after a shortage. */
const PROBED_DESCRIPTORS = 16;

/** SQLite reports a lack of descriptors as "unable to open database file", which reads like a disk failure. */
export function withDescriptorShortage(reason: string): string {
  const opened: number[] = [];
  try {
    while (opened.length < PROBED_DESCRIPTORS) opened.push(openSync(devNull, "r"));
    return reason;
  } catch (error) {
    const code = errorCodeOf(error);
    return code === "EMFILE" || code === "ENFILE" ? `too many open files (${code}): ${reason}` : reason;
  } finally {
    for (const descriptor of opened) closeSync(descriptor);
  }
}

/** Ends a node or a gateway. A supervisor reads the reason from the output. */
export function exitAfterFatalError(reason: string): never {
  process.stderr.write(`Error: ${withDescriptorShortage(reason)}\n`);
  process.exit(2);
}
