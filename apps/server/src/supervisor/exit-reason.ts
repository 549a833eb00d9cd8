/** Explains the exit of a child process that could not report a reason, for example because a module failed to load. */
import { closeSync, fstatSync, openSync, readSync } from "node:fs";

const TAIL_BYTES = 16_384;
const CRASH_SIGNALS: ReadonlySet<string | null> = new Set(["SIGSEGV", "SIGILL", "SIGBUS"]);

/** The file that receives a process's output. The bytes before `startByte` belong to earlier runs. */
export interface ProcessOutput {
  readonly file: string;
  startByte: number;
}

export function exitReason(output: ProcessOutput | null, code: number | null, signal: NodeJS.Signals | null): string {
  if (CRASH_SIGNALS.has(signal))
    return (
      `signal ${signal} in native code, on Node ${process.versions.node} (${process.platform}-${process.arch}); ` +
      "reinstall the dependencies on this machine, or try another Node version"
    );
  const status = signal === null ? `exit code ${code}` : `signal ${signal}`;
  const lines = (output === null ? "" : readTail(output))
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("at ") && !line.startsWith("Node.js v"));
  const last = lines.findLast((line) => /^[A-Za-z]*(Error|InvariantViolation)\b/.test(line)) ?? lines.at(-1);
  if (last === undefined) return status;
  return signal === null ? last : `${status}; last output: ${last}`;
}

function readTail({ file, startByte }: ProcessOutput): string {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(file, "r");
    const bytes = Buffer.alloc(TAIL_BYTES);
    const position = Math.max(startByte, fstatSync(descriptor).size - TAIL_BYTES);
    return bytes.toString("utf8", 0, readSync(descriptor, bytes, { position }));
  } catch {
    // The exit status is still worth reporting.
    return "";
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
