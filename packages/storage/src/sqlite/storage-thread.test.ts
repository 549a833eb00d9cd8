import { once } from "node:events";
import { Worker } from "node:worker_threads";
import type { Ticket } from "@vitrine/storage/log";
import { expect, onTestFinished, test } from "vitest";
import { descriptor, freshDir, removeDir } from "../../test/sqlite/open-store.ts";
import { FileAccess } from "./files/file-access.ts";
import { resolveOptions } from "./options.ts";
import { readDirectoryIdentity } from "./recovery/directory-identity.ts";
import { Ring } from "./staging/ring.ts";
import type { FromStorage, StorageThreadData, ToStorage } from "./transfer/messages.ts";
import { postedFrom } from "./transfer/posted-writes.ts";
import { Slabs } from "./transfer/slabs.ts";

test("requests for indexing that arrive during the shutdown do not disturb it", async () => {
  const dir = freshDir();
  onTestFinished(() => removeDir(dir));
  readDirectoryIdentity(dir);
  // The first commit starts the checkpoint thread, for which the shutdown then waits.
  const options = resolveOptions({ dir, durability: "fsync", ballastBytes: 0, checkpointPages: 1 });
  const workerData: StorageThreadData = { options, fileAccess: new FileAccess().memory, ring: new Ring().memory };
  const worker = new Worker(new URL("./storage-thread.ts", import.meta.url), { workerData });
  const post = (message: ToStorage) => worker.postMessage(message);
  const types: FromStorage["type"][] = [];
  worker.on("message", ({ type }: FromStorage) => types.push(type));
  const ops = [{ type: "create", descriptor: descriptor() } as const];
  post(postedFrom([{ ticket: 1 as Ticket, ops, bytes: 0 }], new Slabs()));
  post({ type: "close", brokerEpoch: 1 });
  const requests = setInterval(() => post({ type: "index" }), 1);
  onTestFinished(() => clearInterval(requests));
  expect(await once(worker, "exit")).toEqual([0]);
  expect(types.slice(-2)).toEqual(["committed", "closed"]);
});
