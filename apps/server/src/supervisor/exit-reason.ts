/** Explains the exit of a child process that could not report a reason, for example because a module failed to load. */
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import type { ExitCause, UnexpectedExits } from "@vitrine/core";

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

export type ExitDiagnosis = Pick<UnexpectedExits, "cause" | "detail" | "outputFile">;

export function diagnoseExit(
  output: ProcessOutput | null,
  code: number | null,
  signal: NodeJS.Signals | null,
): ExitDiagnosis {
  const outputFile = output?.file ?? null;
  // The process had no chance to write anything about it.
  if (signal === "SIGKILL") return { cause: "killed", detail: "signal SIGKILL", outputFile };
  const tail = output === null ? "" : readTail(output);
  // V8 prints this line and a native stack trace, and aborts.
  const heapError = /^FATAL ERROR: .*heap out of memory/m.exec(tail);
  if (heapError !== null) return { cause: "heap", detail: heapError[0], outputFile };
  // From `exitAfterFatalError`. A stack trace may follow it, which repeats the error without this explanation.
  const detail = /^Error: too many open files .*/m.exec(tail)?.[0] ?? exitReason(output, code, signal);
  return { cause: signal === null ? causeOfError(detail) : "signal", detail, outputFile };
}

export function causeOfError(message: string): ExitCause {
  if (/\bE[MN]FILE\b/.test(message)) return "descriptors";
  if (/ERR_WORKER_OUT_OF_MEMORY|heap out of memory/.test(message)) return "heap";
  return message.includes("InvariantViolation") ? "invariant" : "error";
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
