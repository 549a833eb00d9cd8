/** `snapshot-main.ts LOG_DIR HOST_DIR`: holds a host's files during a backup. It exits with the broker. */
import { mkdirSync, rmSync, statfsSync } from "node:fs";
import { dirname, join } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import { FREE_BYTES_MIN } from "@vitrine/storage/log";
import { LocalCutNode } from "@vitrine/storage/sqlite/backup";
import { readIfExists } from "../data-directory/atomic-file.ts";
import {
  HOST_FILES,
  type SnapshotListing,
  type SnapshotReply,
  type SnapshotStep,
  transferFileOf,
} from "./snapshot-protocol.ts";

const [dir = "", hostDir = ""] = process.argv.slice(2);
const node = new LocalCutNode(dir);
const transferFile = transferFileOf(dir);
let unsent: (typeof node.snapshot.files)[number][] = [];

const steps: Record<Exclude<SnapshotStep, "close">, () => unknown> = {
  prepare: () => node.prepare(true),
  "log-ends": () => node.logEnds(),
  "hold-sealed": () => node.holdSealed(),
  capture: () => node.capture(),
  "is-current": () => node.isCurrent(),
  resume: () => node.resume(),
  release: () => node.release(),
  list(): SnapshotListing {
    unsent = node.snapshot.files.toSorted((a, b) => Number(b.isLive) - Number(a.isLive));
    return {
      files: unsent.map(({ name, sizeBytes }) => ({ name, sizeBytes })),
      unreadable: [...node.snapshot.unreadable],
      hostFiles: HOST_FILES.map((name) => readIfExists(join(hostDir, name))),
    };
  },
  // SQLite can copy a database that is in use only to a file.
  async "next-file"() {
    const file = unsent.shift();
    if (file === undefined) throw new Error("all files have been sent");
    removeTransfer();
    const { bavail, bsize, blocks } = statfsSync(dir);
    const neededBytes = file.sizeBytes + FREE_BYTES_MIN;
    if (blocks > 0 && bavail * bsize < neededBytes)
      throw new Error(`${dir} needs ${Math.ceil(neededBytes / 1e6)} MB free during a backup; free some space`);
    mkdirSync(dirname(transferFile), { mode: 0o700 });
    await file.copyTo(transferFile, () => {});
    file.release();
  },
};
const stepsByName = new Map(Object.entries(steps));

function removeTransfer(): void {
  rmSync(dirname(transferFile), { recursive: true, force: true });
}

async function run(name: string): Promise<SnapshotReply> {
  try {
    const step = stepsByName.get(name);
    return step === undefined ? { error: "unknown step; use the same release as the hosts" } : { result: await step() };
  } catch (error) {
    return { error: errorMessageOf(error) };
  }
}

process.on("message", (name: string) => void run(name).then((reply) => process.send!(reply)));
process.on("exit", removeTransfer);
for (const event of ["disconnect", "SIGINT", "SIGTERM"])
  process.on(event, () => void node.resume().then(() => process.exit(0)));
