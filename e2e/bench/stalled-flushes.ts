/**
 * Preloaded into every thread of a cluster by `disk-stall.ts`. While the directory `STALLED_DISKS_DIR` has a file named
 * after a node's directory, such as `broker-2`, the flushes of that node's commits do not return.
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { basename, dirname, join } from "node:path";

const POLL_MS = 50;
const flagsDir = process.env["STALLED_DISKS_DIR"]!;
const neverNotified = new Int32Array(new SharedArrayBuffer(4));
const { fdatasyncSync } = fs;

fs.fdatasyncSync = (fd) => {
  const flag = join(flagsDir, basename(dirname(fs.readlinkSync(`/proc/self/fd/${fd}`))));
  while (fs.existsSync(flag)) Atomics.wait(neverNotified, 0, 0, POLL_MS);
  fdatasyncSync(fd);
};
syncBuiltinESMExports();
