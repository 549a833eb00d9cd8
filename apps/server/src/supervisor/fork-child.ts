import type { ChildProcess } from "node:child_process";
import { closeSync, fstatSync, openSync } from "node:fs";
import { forkProgram } from "../replaced-installation.ts";
import type { ProcessOutput } from "./exit-reason.ts";
import { heapFlags } from "./heap-flags.ts";
import { rotateOutput } from "./output-rotation.ts";

/** Forks a node or gateway. Without a file, it shares this process's output. Throws if it cannot start. */
export function forkChild(
  entry: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  file: string | null,
): { readonly child: ChildProcess; readonly output: ProcessOutput | null } {
  const forkTo = (out: number | "inherit") =>
    forkProgram(entry, args, { stdio: ["ignore", out, out, "ipc"], env, execArgv: [...heapFlags(env)] });
  if (file === null) return { child: forkTo("inherit"), output: null };
  const descriptor = openSync(file, "a", 0o600);
  try {
    const output = { file, startByte: fstatSync(descriptor).size };
    const child = forkTo(descriptor);
    rotateOutput(child, output);
    return { output, child };
  } finally {
    closeSync(descriptor);
  }
}
