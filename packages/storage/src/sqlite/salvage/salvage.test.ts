/** DF18 to DF21: what is taken from a newest data file whose state is damaged. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import type { LogDescriptor } from "@vitrine/storage/log";
import { beforeAll, beforeEach, describe, expect, test } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import {
  buildImages,
  dataFile,
  editRootPage,
  execute,
  type Image,
  imageOf,
  PLAIN,
  readOrReport,
  restore,
  SPARSE,
} from "../../../test/sqlite/damaged-directory.ts";
import { openHere } from "../../../test/sqlite/open-here.ts";
import { descriptor, freshDir, openInFreshDir, removeDir, TestStore } from "../../../test/sqlite/open-store.ts";
import { acceptDirectoryLoss } from "../recovery/accept-loss.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));
const images = await buildImages();

const STATE_TABLES = ["partitions", "segments", "leader_epochs", "producers", "meta"];
const pathOf = (fileNo: number) => join(dir, dataFile(fileNo));
const zero = (fileNo: number, table: string) => editRootPage(pathOf(fileNo), table, (page) => page.fill(0));
const logOf = ({ store }: TestStore, log = PLAIN) => store.logs.get(log.key)!;
const endsOf = ({ store }: TestStore) => [PLAIN, SPARSE].map(({ key }) => store.logs.get(key)?.logEndOffset);
const filesOf = ({ store }: TestStore, logs = [PLAIN, SPARSE]) => logs.map((log) => store.setAsideFileOf(log));

function stateOf(store: TestStore, described: LogDescriptor) {
  const { logStartOffset, logEndOffset, sizeBytes, maxTimestampMs, epochs, producers, damaged } = logOf(
    store,
    described,
  );
  // How many older batches a producer retains depends on the high watermark at the time.
  const recent = producers.entries
    .map((entry) => ({ ...entry, batches: entry.batches.slice(-5) }))
    .toSorted((a, b) => a.producerId - b.producerId);
  return { logStartOffset, logEndOffset, sizeBytes, maxTimestampMs, epochs: epochs.entries, recent, damaged };
}

/** Returns the closed store, whose logs still have their state, and its files. */
async function prepare(image: Image, write?: (store: TestStore) => Promise<void>): Promise<[TestStore, Image]> {
  const fresh = freshDir();
  restore(fresh, image);
  const store = await TestStore.open(fresh);
  await write?.(store);
  await store.close();
  const written = imageOf(fresh);
  removeDir(fresh);
  return [store, written];
}

describe("with earlier files", () => {
  let intact: TestStore;
  beforeAll(async () => {
    [intact] = await prepare(images.stopped);
  });
  beforeEach(() => restore(dir, images.stopped));
  const putBack = (name = dataFile(3), image = images.stopped) =>
    writeFileSync(join(dir, name), image.get(dataFile(3))!);
  const damageBatch = () => {
    execute(pathOf(3), "UPDATE batches SET bytes = zeroblob(size_bytes) WHERE base_offset = 40");
    zero(3, "producers");
  };

  test.each(STATE_TABLES)("DF18 a damaged page of %s costs nothing", async (table) => {
    zero(3, table);
    openHere(dir);
    const store = await open();
    expect([store.store.cleanShutdown, existsSync(`${pathOf(3)}.orphan`)]).toEqual([false, true]);
    for (const log of [PLAIN, SPARSE]) {
      expect(stateOf(store, log)).toEqual(stateOf(intact, log));
      expect(await readOrReport(store, log)).toEqual([]);
    }
    expect(filesOf(store, [PLAIN, SPARSE, descriptor(9)])).toEqual([null, null, null]);
  });

  test("DF18 without any names, the previous file identifies the logs, but nothing proves them complete", async () => {
    zero(3, "sqlite_autoindex_partitions_1");
    zero(3, "partitions");
    const store = await open();
    expect(endsOf(store)).toEqual([48, 71]);
    const name = `${dataFile(3)}.orphan`;
    expect(filesOf(store, [PLAIN, descriptor(9), descriptor(9, "compact")])).toEqual([name, name, null]);
  });

  test("DF18 the staged records of a completely salvaged log are kept", async () => {
    restore(dir, images.crashed);
    execute(pathOf(3), "UPDATE producers SET checksum = 5");
    const store = await open();
    expect([endsOf(store), filesOf(store)]).toEqual([
      [48, 71],
      [null, null],
    ]);
    expect(await readOrReport(store, PLAIN)).toEqual([]);
  });

  test.each([
    ["its own name", dataFile(3)],
    ["the orphan's name", `${dataFile(3)}.orphan`],
  ])("DF19 DF20 salvage stops at a damaged batch, and resumes from a copy under %s", async (_, name) => {
    damageBatch();
    openHere(dir);
    const first = await open();
    expect([endsOf(first), filesOf(first)]).toEqual([
      [40, 71],
      [`${dataFile(3)}.orphan`, null],
    ]);
    expect(logOf(first).producers.get(7)!.batches.at(-1)!.lastOffset).toBe(39);
    await first.close();
    putBack(name);
    const second = await open();
    expect([endsOf(second), filesOf(second)]).toEqual([
      [48, 71],
      [null, null],
    ]);
    expect(await readOrReport(second, PLAIN)).toEqual([]);
  });

  test("DF19 a missing row is not a gap", async () => {
    execute(pathOf(3), "DELETE FROM batches WHERE base_offset = 40");
    zero(3, "producers");
    expect(endsOf(await open())).toEqual([40, 71]);
  });

  test("DF20 a missing file is salvaged when it returns, and an outdated copy settles nothing", async () => {
    rmSync(pathOf(3));
    openHere(dir);
    putBack(dataFile(3), images.earlier);
    const first = await open();
    expect(filesOf(first)).toEqual(["data-*-000003.db", "data-*-000003.db"]);
    await first.close();
    putBack();
    const second = await open();
    expect([endsOf(second), filesOf(second)]).toEqual([
      [48, 71],
      [null, null],
    ]);
  });

  test("DF21 nothing is salvaged into a released log, even after a crash", async () => {
    rmSync(pathOf(3));
    const first = await open();
    first.store.releaseSetAside(PLAIN.key);
    expect(filesOf(first)).toEqual([null, "data-*-000003.db"]);
    await first.append(descriptor(0, "compact"));
    await first.disk.abandon();
    putBack();
    expect(endsOf(await open())).toEqual([32, 71]);
  });

  test("DF21 nothing is salvaged into a log that has changed, even if its release was not recorded", async () => {
    rmSync(pathOf(3));
    const first = await open();
    await first.append(PLAIN, makeBatch({ baseOffset: 32, records: 2, epoch: 2 }));
    await first.disk.abandon();
    putBack();
    const second = await open();
    expect([endsOf(second), filesOf(second)]).toEqual([
      [34, 71],
      [null, null],
    ]);
  });

  test.each([true, false])("DF21 accepting the loss salvages, and ends the wait (peers: %s)", async (hasPeers) => {
    execute(pathOf(3), "UPDATE batches SET bytes = zeroblob(size_bytes) WHERE base_offset = 40");
    zero(3, "partitions");
    await acceptDirectoryLoss(dir, () => {}, { hasPeers });
    const store = await open({ hasPeers });
    expect([endsOf(store), filesOf(store)]).toEqual([
      [40, 71],
      [null, null],
    ]);
  });

  test.each(["partitions", "producers"])("DF19 a truncation in the file is repeated (%s)", async (table) => {
    const before = await open();
    logOf(before).truncateTo(Offset(28), { unclean: true });
    const written = [28, 30, 32, 34].map((baseOffset) => makeBatch({ baseOffset, records: 2, epoch: 5 }));
    await before.append(PLAIN, ...written);
    await before.close();
    zero(3, table);
    const store = await open();
    expect(await store.readAll(PLAIN, 28)).toEqual(written);
    expect(stateOf(store, PLAIN).epochs).toEqual(stateOf(before, PLAIN).epochs);
    expect([await store.offsets(PLAIN).then(({ length }) => length), filesOf(store)]).toEqual([18, [null, null]]);
  });

  test.each(["partitions", "segments", "producers"])(
    "DF19 records that moved into the file return (%s)",
    async (table) => {
      const before = await open();
      const range = { from: Offset(0), upTo: Offset(16) };
      const all = await before.readAll(PLAIN);
      logOf(before).repair(range, all.filter((batch) => typeof batch !== "string").slice(0, 8), []);
      logOf(before, SPARSE).setLogStartOffset(Offset(24));
      await before.commit();
      await before.close();
      rmSync(pathOf(1));
      zero(3, table);
      const store = await open();
      expect([await readOrReport(store, PLAIN), await readOrReport(store, SPARSE)]).toEqual([[], []]);
      expect([logOf(store).logStartOffset, filesOf(store)]).toEqual([0, [null, null]]);
    },
  );
});

describe("as the shard's only file", () => {
  const EMPTY = descriptor(1);
  const transactional = { isTransactional: true, baseSequence: 0 };
  const abortedIn = (store: TestStore) => {
    const spec = { from: Offset(1), upTo: Offset(6), maxBytes: 10_000, includesAborted: true };
    return store.query((id) => logOf(store).readCold(id, spec));
  };
  let before: TestStore;
  let image: Image;
  beforeAll(async () => {
    [before, image] = await prepare(new Map(), write);
  });
  beforeEach(() => restore(dir, image));

  async function write(store: TestStore): Promise<void> {
    await store.append(EMPTY);
    await store.append(
      PLAIN,
      testBatch({ baseOffset: 0 }),
      testBatch({ baseOffset: 1, producerId: 1, ...transactional }),
      testBatch({ baseOffset: 2, producerId: 2, epoch: 3, ...transactional }),
      testBatch({ baseOffset: 3, producerId: 1, epoch: 3, marker: { commits: false, coordinatorEpoch: 4 } }),
      testBatch({ baseOffset: 4, producerId: 3, epoch: 3, baseSequence: 0, records: 2 }),
    );
    logOf(store).setLogStartOffset(Offset(1));
    await store.commit();
  }

  test.each([...STATE_TABLES, "producers aborted_transactions"])(
    "DF18 the state is rebuilt without %s",
    async (tables) => {
      for (const table of tables.split(" ")) zero(1, table);
      const store = await open();
      expect([stateOf(store, PLAIN), filesOf(store, [PLAIN, EMPTY])]).toEqual([stateOf(before, PLAIN), [null, null]]);
      expect(await abortedIn(store)).toMatchObject({
        aborted: [{ producerId: 1, firstOffset: 1, lastOffset: 3, lastStableOffset: 2 }],
      });
      await store.append(PLAIN, testBatch({ baseOffset: 6, epoch: 3 }));
      expect([logOf(store).descriptor, await store.offsets(PLAIN)]).toEqual([PLAIN, [1, 2, 3, 4, 6]]);
    },
  );

  test("DF20 a log that the broker has created empty takes its records from a copy", async () => {
    const good = readFileSync(pathOf(1));
    writeFileSync(pathOf(1), Buffer.alloc(100), { flag: "r+" });
    const first = await open();
    await first.append(PLAIN);
    expect(filesOf(first, [PLAIN, descriptor(9)])).toEqual([`${dataFile(1)}.orphan`, `${dataFile(1)}.orphan`]);
    await first.close();
    writeFileSync(pathOf(1), good);
    const second = await open();
    expect([stateOf(second, PLAIN), filesOf(second, [PLAIN, descriptor(9)])]).toEqual([
      stateOf(before, PLAIN),
      [null, null],
    ]);
  });

  test("DF21 thousands of releases outlast a restart", async () => {
    rmSync(pathOf(1));
    const logs = Array.from({ length: 5_000 }, (_, partition) => descriptor(partition));
    const first = await open();
    for (const { key } of logs.slice(1)) first.store.releaseSetAside(key);
    await first.close();
    expect(filesOf(await open(), logs).filter((name) => name !== null)).toHaveLength(1);
  });
});
