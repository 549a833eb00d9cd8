/** `vitrine move --from-backup` on real clusters. kafkajs writes, and the test compares with what it wrote. */
import { createHash } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { TransactionList } from "@vitrine/api";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { giveUpBackup } from "../../fixtures/cluster/backups.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { RollingHosts } from "../../fixtures/cluster/rolling-hosts.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { KafkajsSite } from "../../fixtures/kafka/kafkajs-site.ts";
import { variedRecords, type Written, WrittenRecords } from "../../fixtures/kafka/written-records.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const DAY_MS = 86_400_000;
const root = mkdtempSync(join(tmpdir(), "vitrine-restore-topic-"));
const temporary = join(root, "tmp");
mkdirSync(temporary);
const { run } = await commandLine(() => ({ cwd: root, env: { TMPDIR: temporary } }));
afterAll(() => rmSync(root, { recursive: true, force: true, maxRetries: 3 }));

async function outcomeOf(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(args);
  return `${code} ${stdout}${stderr}`;
}

async function succeed(...args: string[]): Promise<string> {
  const outcome = await outcomeOf(...args);
  expect(outcome).toMatch(/^0 /);
  return outcome;
}

const commandIn = (text: string) => /`[^`]*?vitrine ([^`]+)`/.exec(text)![1]!.replaceAll('"', "").split(" ");
const filesIn = (dir: string) =>
  readdirSync(join(root, dir), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
const digestsOf = (dir: string) =>
  new Map(filesIn(dir).map((path) => [path, createHash("sha1").update(readFileSync(path)).digest("hex")]));

const ORDERS = { "max.message.bytes": "900000", "min.insync.replicas": "2", "retention.ms": String(30 * DAY_MS) };
// The lag keeps the cleaner away from the newest records.
const PROFILES = { "cleanup.policy": "compact", "min.compaction.lag.ms": "600000" };

interface Live {
  readonly records: WrittenRecords;
  /** The options that select the cluster, for `move` and for other commands. */
  readonly to: readonly string[];
  readonly own: readonly string[];
}

/** Returns the records of `orders` that the group `billing` has yet to read. */
async function fill({ records, own }: Live): Promise<Written[][]> {
  await records.create("orders", 4, 3, ORDERS);
  await records.create("profiles", 1, 3, PROFILES);
  const unread: Written[][] = [[], [], [], []];
  const offsets = [];
  for (const partition of [0, 1, 2]) {
    // More than one read of the backup.
    for (let batch = 0; batch < (partition === 0 ? 8 : 1); batch++)
      await records.write("orders", partition, variedRecords(1_000));
    const abort = await records.transact("orders", partition, variedRecords(5), false);
    const commit = await records.transact("orders", partition, variedRecords(6), true);
    await records.write("orders", partition, variedRecords(3));
    await Promise.all([abort(), commit()]);
    const next = variedRecords(4);
    offsets.push({ partition, offset: String(await records.write("orders", partition, next)) });
    // This one stays open.
    await records.transact("orders", partition, variedRecords(2), false);
    const behind = variedRecords(3);
    await records.write("orders", partition, behind);
    unread[partition] = [...next, ...behind];
  }
  await records.admin.setOffsets({ groupId: "billing", topic: "orders", partitions: offsets });
  await records.admin.deleteTopicRecords({ topic: "orders", partitions: [{ partition: 2, offset: "10" }] });
  records.of("orders")[2]!.splice(0, 10);

  const keyed = (count: number, ageMs: number) =>
    variedRecords(count, ageMs).map((record, at) => ({ ...record, key: `0${at % 10}` }));
  await records.write("profiles", 0, keyed(50, 3_600_000));
  await succeed("topics", "compact", "profiles", ...own);
  records.of("profiles")[0]!.splice(0, 40);
  const isCompacted = async () => isDeepStrictEqual(await records.read("profiles"), records.of("profiles"));
  await waitFor(isCompacted, { what: "compaction" });
  await records.write("profiles", 0, keyed(15, 0));
  return unread;
}

/** Leaves the backup in `dir`. */
function restoreTests(dir: string, live: () => Live): void {
  const restore = (...args: string[]) => outcomeOf("move", "--from-backup", dir, ...live().to, ...args);
  let [unread, digests]: [Written[][], Map<string, string>] = [[], new Map()];

  beforeAll(async () => {
    unread = await fill(live());
    await succeed("backup", dir, ...live().own);
    digests = digestsOf(dir);
  });

  test("BK11 an existing topic is left alone, and the printed command restores it beside itself", async () => {
    const { records } = live();
    await records.delete("orders");
    const inBackup = structuredClone(records.of("profiles"));
    await records.write("profiles", 0, [{ ...variedRecords(1, 0)[0]!, key: "ff" }]);
    const refusal = await restore("--topic", "orders", "--topic", "profiles");
    expect(refusal).toMatch(/^1 .*profiles exists at the target/);
    expect(await records.admin.listTopics()).not.toContain("orders");
    expect(await succeed(...commandIn(refusal))).toContain("No group has offsets");
    expect(await records.read("profiles-restored")).toEqual(inBackup);
    expect(await records.settingsOf("profiles-restored")).toEqual(PROFILES);
    expect(await records.read("profiles")).toEqual(records.of("profiles"));
    // A finished restore has no claim on its topic.
    expect(await outcomeOf(...commandIn(refusal))).toMatch(/^1 .*--as profiles-restored-2`/);
    records.of("profiles")[0]!.pop();
  });

  test("BK9 BK10 deleted topics return with their committed records, settings and group offsets", async () => {
    const { records } = live();
    const member = await records.join("profiles-restored", "billing", () => {});
    await records.delete("profiles");
    const both = ["--topic", "orders", "--topic", "profiles"];
    expect(await restore(...both)).toMatch(/^1 .*stop its consumers and run the same command again/s);
    await member.disconnect();
    expect(await restore(...both)).toMatch(/^0 .*Done: restored 2 topics/s);
    for (const [topic, settings] of Object.entries({ orders: ORDERS, profiles: PROFILES })) {
      expect(await records.read(topic)).toEqual(records.of(topic));
      expect(await records.settingsOf(topic)).toEqual(settings);
    }
    const [orders] = (await records.admin.fetchTopicMetadata({ topics: ["orders"] })).topics;
    expect(orders!.partitions.map(({ replicas }) => replicas.length)).toEqual([3, 3, 3, 3]);
    expect(await records.read("orders", "billing")).toEqual(unread);
    const { groups } = await records.admin.listGroups();
    expect(groups.filter(({ groupId }) => groupId.startsWith("vitrine-move"))).toEqual([]);
  });

  test("BK8 the backup is unchanged, and no temporary copy remains", () => {
    expect(digestsOf(dir)).toEqual(digests);
    expect(readdirSync(temporary).filter((name) => name.startsWith("vitrine-restore-"))).toEqual([]);
  });
}

describe("a backup of up", () => {
  const running = new AsyncDisposableStack();
  let [cluster, live] = [] as unknown as [RunningCluster, Live];
  const restore = (dir: string, ...args: string[]) => outcomeOf("move", "--from-backup", dir, ...live.to, ...args);
  beforeAll(async () => {
    cluster = running.use(await startCluster({ env: { VITRINE_SET_LOG_RETENTION_MS: "-1" } }));
    const records = running.use(new WrittenRecords({ brokers: cluster.bootstrapServers.split(",") }));
    live = { records, to: ["--to", cluster.bootstrapServers], own: ["--data-dir", cluster.dataDir] };
  });
  afterAll(() => running.disposeAsync());

  describe("restores", () => restoreTests("up", () => live));

  test("a source that is the target is rejected, and the printed commands restore from a backup", async () => {
    const same = /^1 .*--from and --to are the same cluster/;
    expect(await outcomeOf("move", "--from", cluster.ready.brokers[1]!.kafka, ...live.to)).toMatch(same);
    const inUse = await restore(cluster.dataDir, "--topic", "orders", "--as", "copy");
    expect(inUse).toMatch(/^1 .*a cluster is running in/);
    await succeed(...commandIn(inUse).map((word) => word.replace(/^DIR$/, "started")));
    await live.records.delete("profiles");
    const started = await startCluster({ dataDir: giveUpBackup(join(root, "started")) });
    const refusal = await outcomeOf("move", "--from", started.bootstrapServers, ...live.to, "--topic", "profiles");
    await started[Symbol.asyncDispose]();
    expect(refusal).toMatch(same);
    await succeed(...commandIn(refusal).map((word) => word.replace(/^DIR$/, "started")));
    expect(await live.records.read("profiles")).toEqual(live.records.of("profiles"));
  });

  test("wrong options and directories are rejected with the fix", async () => {
    expect(await restore("up")).toMatch(/^1 .*--topic; the backup has: .*orders, profiles/);
    expect(await restore("up", "--topic", "__consumer_offsets")).toMatch(/^1 .*has no topic __consumer_offsets/);
    expect(await restore("up", "--topic", "orders", "--topic", "profiles", "--as", "x")).toMatch(/^1 .*one topic/);
    expect(await restore("up", "--from", cluster.bootstrapServers)).toMatch(/^1 .*omit --from/);
    for (const dir of ["missing", "up/broker-1"])
      expect(await restore(dir, "--topic", "orders")).toMatch(/^1 .*needs a directory that `vitrine backup` completed/);
    expect(await outcomeOf("move", ...live.to)).toMatch(/^1 error: required option '--from <servers>'/);
  });

  test("BK9 a damaged batch is read from another replica, and fails the restore if all have it", async () => {
    cpSync(join(root, "up"), join(root, "damaged"), { recursive: true });
    const value = Buffer.from(live.records.of("orders")[0]![4]!.value!.slice(0, 32), "hex");
    const damage = (node: number) => {
      const paths = filesIn(`damaged/broker-${node}`).filter((path) => readFileSync(path).includes(value));
      expect(paths).not.toEqual([]);
      for (const path of paths) {
        const bytes = readFileSync(path);
        for (let at = bytes.indexOf(value); at !== -1; at = bytes.indexOf(value)) bytes[at]! ^= 1;
        writeFileSync(path, bytes);
      }
    };
    [1, 2].forEach(damage);
    expect(await restore("damaged", "--topic", "orders", "--as", "repaired")).toMatch(/^0 /);
    expect(await live.records.read("repaired")).toEqual(live.records.of("orders"));
    damage(3);
    expect(await restore("damaged", "--topic", "orders", "--as", "lost")).toMatch(/^1 .*can read orders-0/s);
  });

  test("BK12 records that are past retention stay, without a change of their settings", async () => {
    await live.records.create("aged", 1, 3);
    await live.records.write("aged", 0, variedRecords(20, 30 * DAY_MS));
    await live.records.admin.setOffsets({
      groupId: "late",
      topic: "aged",
      partitions: [{ partition: 0, offset: "1" }],
    });
    await succeed("backup", "aged", ...live.own);
    const env = { VITRINE_SET_LOG_RETENTION_CHECK_INTERVAL_MS: "50" };
    await using target = await startCluster({ args: ["--brokers", "1"], env });
    await using stack = new AsyncDisposableStack();
    const site = stack.adopt(await KafkajsSite.open(target.bootstrapServers), (opened) => opened.close());
    await succeed("move", "--from-backup", "aged", "--to", target.bootstrapServers, "--topic", "aged");
    await site.clean();
    expect((await site.read("aged", 0)).records).toHaveLength(20);
    expect((await target.json<{ config: object }>("/topics/aged")).config).toEqual({});
    await site.configure("aged", { "retention.ms": "1" });
    // A read would retry its offset without end if retention deleted the records in the middle of it.
    await expect.poll(() => target.json("/topics/aged")).toMatchObject({ partitions: [{ log_start: 20 }] });
    expect((await site.read("aged", 0)).records).toEqual([]);
  });

  test("BK10 a commit that was acknowledged before its marker was written is restored", async () => {
    const { records } = live;
    await records.create("single", 1, 1);
    const commit = await records.transact("single", 0, variedRecords(5), true);
    const { leader } = (await records.admin.fetchTopicMetadata({ topics: ["single"] })).topics[0]!.partitions[0]!;
    await cluster.control(`/brokers/${leader}/kill`);
    // That broker may have been the coordinator too, and kafkajs does not retry a commit while the new one loads.
    const hasCoordinator = async () => {
      const { data = [] } = await cluster.json<Partial<TransactionList>>("/transactions");
      return data.some(({ partitions, coordinator }) => "single" in partitions && coordinator !== leader);
    };
    await waitFor(hasCoordinator, { what: "the transaction's coordinator" });
    await commit();
    await succeed("backup", "unmarked", ...live.own);
    await cluster.control(`/brokers/${leader}/restart`);
    await succeed("wait", "--allow-downtime", ...live.own);
    expect(await restore("unmarked", "--topic", "single", "--as", "marked")).toMatch(/^0 /);
    expect(await records.read("marked")).toEqual(records.of("single"));
    rmSync(join(root, `unmarked/broker-${leader}`), { recursive: true });
    expect(await restore("unmarked", "--topic", "single", "--as", "none")).toMatch(/^1 .*no replica of single-0/s);
  });
});

const onLinux = process.platform === "linux" ? { ok: true as const } : { ok: false as const, reason: "needs Linux" };

describeWith(onLinux, "a backup of secured hosts", () => {
  const running = new AsyncDisposableStack();
  let live: Live;
  beforeAll(async () => {
    const hosts = running.use(new RollingHosts());
    await hosts.open(await vitrineEntry());
    const read = (name: string) => readFileSync(join(hosts.security, name), "utf8");
    const brokers = hosts.hosts.map((host) => `${host}:${hosts.port + 9092 - 8080}`);
    const sasl = { mechanism: "scram-sha-512", ...JSON.parse(read("admin.json")) };
    const records = running.use(new WrittenRecords({ brokers, ssl: { ca: read("ca.pem") }, sasl }));
    const to = ["--to", brokers.join(), "--to-config", join(hosts.security, "client.properties")];
    live = { records, to, own: ["--data-dir", join(hosts.dir, "operator")] };
  });
  afterAll(() => running.disposeAsync());

  describe("restores", () => restoreTests("hosts", () => live));

  test("a part of the backup is rejected with the path of the whole", async () => {
    const refusal = await outcomeOf("move", "--from-backup", "hosts/operator", ...live.to, "--topic", "orders");
    expect(refusal).toMatch(/^1 .*pass the whole backup, \S+\/hosts\./);
  });
});
