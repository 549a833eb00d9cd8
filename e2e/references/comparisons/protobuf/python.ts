/** Runs the Python scripts of the Protobuf comparisons. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

/** The script reads and prints JSON. */
export async function runPython<Output>(program: string, script: string, input: unknown): Promise<Output> {
  const running = promisify(execFile)(program, [join(import.meta.dirname, script)], { maxBuffer: 2 ** 28 });
  running.child.stdin!.end(JSON.stringify(input));
  return JSON.parse((await running).stdout) as Output;
}
