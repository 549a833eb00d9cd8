/** Bounds the file that receives a child process's output. For Connect, SQL and the registry, that is the whole log. */
import type { ChildProcess } from "node:child_process";
import { createReadStream } from "node:fs";
import { copyFile, stat, truncate, writeFile } from "node:fs/promises";
import type { ProcessOutput } from "./exit-reason.ts";

export const OUTPUT_BYTES_MAX = 16 << 20;
/** The output of a detached supervisor. */
export const UP_LOG = "up.log";
const CHECK_INTERVAL_MS = 10_000;

/** Also checks at once, because a process in a crash loop never reaches the first interval. */
export function rotateOutput(child: ChildProcess | "self", output: ProcessOutput): void {
  const check = async () => {
    // A failure, as on a full disk, leaves the file as it is until the next check.
    await rotateIfFull(output).catch(() => {});
    if (child === "self" || (child.exitCode === null && child.signalCode === null))
      setTimeout(() => void check(), CHECK_INTERVAL_MS).unref();
  };
  void check();
}

/** The child cannot reopen its output, so the file is copied and emptied. It must be open for appending. */
async function rotateIfFull(output: ProcessOutput): Promise<void> {
  const { file } = output;
  if ((await stat(file)).size < OUTPUT_BYTES_MAX) return;
  await copyFile(file, `${file}.1`);
  // Only a line that is written between the last two calls can be lost.
  const copiedBytes = (await stat(`${file}.1`)).size;
  await writeFile(`${file}.1`, createReadStream(file, { start: copiedBytes }), { flag: "a" });
  await truncate(file);
  output.startByte = 0;
}
