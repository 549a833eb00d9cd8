/** Recovery after a shutdown, a crash and corruption, with real files and threads. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { Offset, ZERO_UUID } from "@vitrine/core";
import Database from "better-sqlite3";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { makeBatch } from "../../test/sqlite/batches.ts";
import { checkSqliteVersion } from "./files/shard-file.ts";
import { descriptor, freshDir, removeDir, type TestOptions, TestStore } from "../../test/sqlite/open-store.ts";
import { FORMAT_VERSION } from "./files/file-names.ts";
import { checkedJson } from "./files/json-file.ts";

let dir: string;
const opened: TestStore[] = [];
const open = async (options: TestOptions = {}) => {
  const store = await TestStore.open(dir, options);
  opened.push(store);
  return store;
};
beforeEach(() => {
  dir = freshDir();
});
afterEach(async () => {
  for (const { disk } of opened.splice(0)) await disk.abandon();
  removeDir(dir);
});

const dataFiles = () =>
  readdirSync(dir)
    .filter((name) => /^data-.*\.db$/.test(name))
    .toSorted();
const batches = (from: number, until: number, sizeBytes = 300) =>
  Array.from({ length: until - from }, (_, i) => makeBatch({ baseOffset: from + i, sizeBytes }));

/** Starts a process that appends and prints each committed ticket, and kills it after `tickets` commits. */
async function killedWriter(durability: "fsync" | "os", tickets: number, sizeBytes: number): Promise<number> {
  const writer = fileURLToPath(new URL("../../test/sqlite/child-writer.ts", import.meta.url));
  const child = spawn(process.execPath, [writer, dir, durability, String(sizeBytes)], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  let acknowledged = 0;
  for await (const line of createInterface({ input: child.stdout })) {
    acknowledged = Number(line);
    if (acknowledged >= tickets && !child.killed) child.kill("SIGKILL");
  }
  if (child.exitCode === null && child.signalCode === null) await once(child, "exit");
  return acknowledged;
}

describe("restart", () => {
  test("restores all acknowledged state: batches, offsets, epochs, producers, vote and snapshot", async () => {
    const first = await open();
    const producer = { producerId: 9, records: 2 };
    await first.append(
      descriptor(),
      makeBatch({ baseOffset: 0, records: 2, epoch: 3, producerId: 9, baseSequence: 0 }),
      makeBatch({ baseOffset: 2, epoch: 4, ...producer, baseSequence: 2 }),
    );
    await first.append(descriptor(1), ...batches(0, 5));
    first.store.logs.get(descriptor(1).key)!.setLogStartOffset(Offset(2));
    first.store.saveQuorumState({ leaderEpoch: 4, leaderId: 1, votedId: -1, votedDirectoryId: ZERO_UUID });
    first.store.saveSnapshot({ endOffset: Offset(12), epoch: 4, bytes: new Uint8Array([1, 2, 3]) });
    await first.commit();
    await first.close();

    const second = await open();
    expect(second.store.cleanShutdown).toBe(true);
    expect(second.store.directoryId).toBe(first.store.directoryId);
    const log = second.store.logs.get(descriptor().key)!;
    expect(log.descriptor).toEqual(descriptor());
    expect([log.logStartOffset, log.logEndOffset, log.highWatermark, log.sizeBytes, log.maxTimestampMs]).toEqual([
      0, 4, 4, 400, 1_000_002,
    ]);
    expect(log.epochs.entries).toEqual([
      { epoch: 3, startOffset: 0 },
      { epoch: 4, startOffset: 2 },
    ]);
    expect(log.producers.entries).toEqual(first.store.logs.get(descriptor().key)!.producers.entries);
    expect(await second.readAll(descriptor())).toEqual([
      makeBatch({ baseOffset: 0, records: 2, epoch: 3, producerId: 9, baseSequence: 0 }),
      makeBatch({ baseOffset: 2, epoch: 4, ...producer, baseSequence: 2 }),
    ]);
    expect(await second.offsets(descriptor(1))).toEqual([2, 3, 4]);
    expect(second.store.quorumState).toEqual({ leaderEpoch: 4, leaderId: 1, votedId: -1, votedDirectoryId: ZERO_UUID });
    expect(second.store.latestSnapshot()).toEqual({ endOffset: 12, epoch: 4, bytes: new Uint8Array([1, 2, 3]) });
  });

  test.each([
    ["fsync", 150, 2000],
    ["os", 150, 2000],
    // By then its file has a rollback journal (L83).
    ["fsync", 60, 600_000],
  ] as const)(
    "a process killed during a commit loses no acknowledged write (%s, after %i commits of batches of %i bytes)",
    async (durability, tickets, sizeBytes) => {
      const acknowledged = await killedWriter(durability, tickets, sizeBytes);
      expect(readdirSync(dir).some((name) => name.endsWith(".db-journal"))).toBe(sizeBytes > 500_000);
      const after = await open({ durability });
      // Without fsync, only a clean shutdown proves that nothing was lost.
      expect(after.store.cleanShutdown).toBe(durability === "fsync");
      for (const partition of [0, 1]) {
        const log = after.store.logs.get(descriptor(partition).key)!;
        // One batch per ticket and partition. The first ticket also creates the logs.
        expect(log.logEndOffset).toBeGreaterThanOrEqual(acknowledged);
        expect(await after.offsets(descriptor(partition))).toEqual(
          Array.from({ length: log.logEndOffset }, (_, offset) => offset),
        );
        expect(log.producers.get(partition)!.batches.at(-1)!.lastOffset).toBe(log.logEndOffset - 1);
      }
    },
  );

  test("without fsync an orderly stop is clean", async () => {
    await (await open({ durability: "os" })).close();
    expect((await open({ durability: "os" })).store.cleanShutdown).toBe(true);
  });

  test("a directory that is in use or from a newer version fails to open, with an explanation", async () => {
    const first = await open();
    await expect(TestStore.open(dir)).rejects.toThrow(/in use by another process/);
    await first.close();
    const path = join(dir, "directory.json");
    writeFileSync(path, checkedJson({ directoryId: first.store.directoryId, formatVersion: FORMAT_VERSION + 1 }));
    await expect(TestStore.open(dir)).rejects.toThrow(/newer Vitrine/);
  });

  test("an unreadable directory identity is not replaced", async () => {
    const { directoryId } = (await open()).store;
    await opened[0]!.close();
    const path = join(dir, "directory.json");
    renameSync(path, `${path}.aside`);
    // A symlink loop exists but cannot be read.
    symlinkSync(path, path);
    await expect(TestStore.open(dir)).rejects.toThrow(/cannot be opened \(ELOOP.*Check the disk/);
    renameSync(`${path}.aside`, path);
    expect((await open()).store.directoryId).toBe(directoryId);
  });

  test.each([
    ["3.51.2", true],
    ["3.40.1", true],
    ["2.99.9", true],
    ["3.51.3", false],
    ["3.53.0", false],
    ["4.0.0", false],
  ])("SQLite %s is rejected: %s", (version, isRejected) => {
    expect(checkSqliteVersion(version) !== null).toBe(isRejected);
  });

  test("a stop before the first data file was finished leaves nothing behind", async () => {
    await (await open()).close();
    writeFileSync(join(dir, "data-delete-000001.db"), "");
    const again = await open();
    expect(dataFiles()).toEqual([]);
    await again.append(descriptor(), ...batches(0, 2));
    expect(await again.offsets(descriptor())).toEqual([0, 1]);
  });
});

describe("damage", () => {
  /** A directory as a crash leaves it: files copied while the WAL holds commits that are not in the database yet. */
  async function crashImage(): Promise<void> {
    const store = await open();
    await store.append(descriptor(), ...batches(0, 1));
    // A pause of 200 ms starts a checkpoint. This read transaction keeps it from moving later commits out of the WAL.
    const reader = new Database(join(dir, dataFiles()[0]!), { readonly: true });
    reader.exec("BEGIN; SELECT count(*) FROM batches");
    for (let offset = 1; offset < 60; offset++) await store.append(descriptor(), ...batches(offset, offset + 1));
    const image = freshDir();
    for (const name of readdirSync(dir)) copyFileSync(join(dir, name), join(image, name));
    reader.close();
    await store.disk.abandon();
    removeDir(dir);
    dir = image;
  }
  const walPath = () => join(dir, `${dataFiles()[0]}-wal`);

  test("an intact crash image loses nothing and counts as clean", async () => {
    await crashImage();
    const after = await open();
    expect(after.store.cleanShutdown).toBe(true);
    expect(await after.offsets(descriptor())).toHaveLength(60);
  });

  test("a WAL truncated to 70 % is detected, and a prefix of the log remains", async () => {
    await crashImage();
    truncateSync(walPath(), Math.floor(statSync(walPath()).size * 0.7));
    const after = await open();
    expect(after.store.cleanShutdown).toBe(false);
    expect(after.logger.join()).toMatch(/lost acknowledged commits .* truncated or damaged/);
    const left = await after.offsets(descriptor());
    expect(left.length).toBeLessThan(60);
    expect(left).toEqual(left.map((_, offset) => offset));
    // DF11: every start reports it until the broker has registered.
    await after.close();
    const again = await open();
    expect(again.store.cleanShutdown).toBe(false);
    again.store.acknowledgeLoss("records");
    await again.close();
    expect((await open()).store.cleanShutdown).toBe(true);
  });

  test("a deleted WAL is detected, and not mistaken for a new database", async () => {
    await crashImage();
    rmSync(walPath());
    const after = await open();
    expect(after.store.cleanShutdown).toBe(false);
    expect(after.logger.join()).toMatch(/-wal file is missing/);
  });

  test("an unreadable marker counts as possible data loss", async () => {
    const store = await open();
    await store.append(descriptor(), ...batches(0, 3));
    await store.close();
    const path = join(dir, "durable-marker");
    rmSync(path);
    symlinkSync(path, path);
    const after = await open();
    expect(after.store.cleanShutdown).toBe(false);
    expect(after.logger.join()).toMatch(/durable-marker cannot be read/);
    expect(await after.offsets(descriptor())).toEqual([0, 1, 2]);
  });

  test("a deleted data file is detected", async () => {
    const store = await open();
    await store.append(descriptor(), ...batches(0, 3));
    await store.close();
    rmSync(join(dir, dataFiles()[0]!));
    const after = await open();
    expect(after.store.cleanShutdown).toBe(false);
    expect(after.logger.join()).toMatch(/data file .* missing/i);
    expect(after.store.logs.size).toBe(0);
  });

  test("a flipped payload byte gives CORRUPT_MESSAGE with its location, and adjacent batches remain readable", async () => {
    const store = await open();
    const written = batches(0, 9, 6000);
    await store.append(descriptor(), ...written);
    await store.close();
    const path = join(dir, dataFiles()[0]!);
    const bytes = readFileSync(path);
    bytes[bytes.indexOf(Buffer.from(written[4]!.bytes.subarray(200, 240))) + 5]! ^= 1;
    writeFileSync(path, bytes);
    const after = await open();
    expect(after.store.cleanShutdown).toBe(true);
    expect(await after.offsets(descriptor())).toEqual([0, 1, 2, 3, "CORRUPT_MESSAGE"]);
    expect(await after.offsets(descriptor(), 5)).toEqual([5, 6, 7, 8]);
    const found = await after.query((id) =>
      after.store.logs.get(descriptor().key)!.findTimestamp(id, 1_000_004, Offset(9)),
    );
    expect(found).toMatchObject({ type: "read-failed", error: "CORRUPT_MESSAGE" });
    expect(found).toHaveProperty(
      "reason",
      expect.stringMatching(new RegExp(`offset 4 of ${descriptor().key} in ${path} is damaged`)),
    );
  });

  test("the files can be queried with sqlite3 as the README describes", async () => {
    const store = await open();
    await store.append(descriptor(), ...batches(0, 3));
    await store.close();
    expect(existsSync(join(dir, `${dataFiles()[0]!}-wal`))).toBe(false);
    const db = new Database(join(dir, dataFiles()[0]!), { readonly: true });
    expect(
      db
        .prepare("SELECT topic_name, partition, log_start, log_end, high_watermark, size_bytes FROM v_partitions")
        .all(),
    ).toEqual([{ topic_name: "orders", partition: 0, log_start: 0, log_end: 3, high_watermark: 3, size_bytes: 900 }]);
    expect(db.prepare("SELECT base_offset, record_count FROM v_batches").all()).toHaveLength(3);
    expect(db.pragma("integrity_check", { simple: true })).toBe("ok");
    db.close();
  });
});
