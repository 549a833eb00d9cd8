/** Restoring a backup while clients still hold positions and producer ids from the time after it. */
import { cpSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, describeTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { callJson, writeNumbered } from "../../fixtures/http/json-call.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { SseReader } from "../../fixtures/http/sse.ts";
import { IdempotentWriter } from "../../fixtures/workloads/idempotent-writer.ts";

const { run } = await commandLine(() => ({}));
const RESTORED = "Restored from a backup";

function directories() {
  const root = mkdtempSync(join(tmpdir(), "vitrine-restore-"));
  onTestFinished(() => rmSync(root, { recursive: true, force: true, maxRetries: 20 }));
  const [dataDir, backup] = [join(root, "data"), join(root, "backup")];
  const backUp = async () => expect(await run(["backup", backup, "--data-dir", dataDir])).toMatchObject({ code: 0 });
  const restore = () => {
    rmSync(dataDir, { recursive: true });
    cpSync(backup, dataDir, { recursive: true });
  };
  return { dataDir, backUp, restore };
}

/** Every reader learns that the records from offset 10 on are not the ones that it has read. */
async function expectGap(cluster: RunningCluster, cursor: string): Promise<void> {
  const path = `/topics/orders/records?cursor=${encodeURIComponent(cursor)}`;
  expect(await callJson(cluster, "GET", path)).toMatchObject({ status: 410, body: { truncated_to: 10 } });

  const socket = await LiveClient.open(cluster.url);
  socket.send({ t: "sub", id: 1, topics: ["orders"], from: cursor });
  expect(await socket.next("gap", 1)).toMatchObject({ reason: "truncated" });
  expect((await socket.next("records", 1)).r[0]).toMatchObject({ o: 10 });
  socket.socket.close();

  const stream = await SseReader.open(new URL("/topics/orders/records", cluster.url), { "last-event-id": cursor });
  expect((await stream.next(({ event }) => event === "gap", "the gap")).data).toContain("truncated");
  stream.close();
}

/** Returns the first batch of a new producer. */
async function writeIdempotently(cluster: RunningCluster, firstValue: number) {
  const writer = new IdempotentWriter(cluster, "events", 0, firstValue).start();
  await waitFor(() => writer.acknowledgedCount > 0, { what: "an acknowledgement" });
  await writer.stop();
  writer.close();
  return writer.written[0]!;
}

test("each restore of a backup reports a gap to readers, and issues new producer ids (QV20 BK5 M131)", async () => {
  const { dataDir, backUp, restore } = directories();
  const start = () => startCluster({ dataDir, args: ["--brokers", "1"] });
  const write = (cluster: RunningCluster, from: number, count: number) =>
    writeNumbered(cluster, "orders", { partitions: 1, from, count });
  const cursorOf = async (cluster: RunningCluster) =>
    (await cluster.json<{ next: string }>("/topics/orders/records")).next;
  const cursors: string[] = [];
  {
    await using cluster = await start();
    for (const topic of ["orders", "events"]) await createTopic(cluster, topic);
    await write(cluster, 0, 10);
    await backUp();
    await write(cluster, 10, 5);
    cursors.push(await cursorOf(cluster));
  }
  let lostBatch;
  {
    await using cluster = await start();
    expect(cluster.output).not.toContain(RESTORED);
    await write(cluster, 15, 5);
    lostBatch = await writeIdempotently(cluster, 0);
    cursors.push(await cursorOf(cluster));
  }
  for (const round of [1, 2]) {
    restore();
    await using cluster = await start();
    expect([cluster.output, existsSync(join(dataDir, "RESTORE-PENDING"))]).toEqual([
      expect.stringContaining(RESTORED),
      false,
    ]);
    await write(cluster, 100 * round, 25);
    for (const cursor of cursors) await expectGap(cluster, cursor);
    cursors.push(await cursorOf(cluster));

    // With the same producer id, this batch would have the sequence numbers of the new producer's first one.
    const batch = await writeIdempotently(cluster, 1_000_000 * round);
    const { high_watermark: end } = (await describeTopic(cluster, "events")).partitions[0]!;
    const earlier = new IdempotentWriter(cluster, "events", 0);
    expect(await earlier.sendAgain(lostBatch)).toEqual({ error: "NONE", baseOffset: end });
    earlier.close();
    lostBatch = batch;
  }
  await using restarted = await start();
  expect(restarted.output).not.toContain(RESTORED);
}, 300_000);

test("QV21 a backup that lacks a broker serves all that the others have", async () => {
  const { dataDir, backUp, restore } = directories();
  {
    await using cluster = await startCluster({ dataDir });
    await createTopic(cluster, "orders", { assignments: { 0: [1, 2, 3] } });
    await createTopic(cluster, "solo", { assignments: { 0: [1] } });
    for (const topic of ["orders", "solo"]) await produce(cluster, topic, "before");
    await backUp();
  }
  restore();
  rmSync(join(dataDir, "broker-1"), { recursive: true });
  await using cluster = await startCluster({ dataDir });
  expect(cluster.output).toContain("no in-sync replica of solo-0");
  expect([await produce(cluster, "orders", "after"), await produce(cluster, "solo", "after")]).toEqual([1, 0]);
  expect(await valuesOf(cluster, "orders")).toEqual(["before", "after"]);
  await waitFor(async () => (await describeTopic(cluster, "orders")).partitions[0]!.isr.length === 3, {
    what: "broker 1 to catch up",
  });
}, 300_000);
