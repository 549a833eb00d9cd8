/**
 * Damages each kind of file in a broker's directory. Files that exist once per directory need a restart for each kind
 * of damage, so they get one kind by default. `VITRINE_TEST_SEED=N` runs every combination, with other bytes.
 */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TopicSummary } from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { openSqliteLogStore } from "../../../packages/storage/src/sqlite/index.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { DamageWorkload, TOPICS } from "../../fixtures/storage/damage-workload.ts";
import { damageFile, DAMAGES } from "../../fixtures/storage/file-damage.ts";
import { repairEvents } from "../../fixtures/storage/repair-events.ts";

const SEED = fc.readConfigureGlobal().seed ?? 1;
const KINDS_PER_FILE = process.env["VITRINE_TEST_SEED"] === undefined ? 1 : DAMAGES.length;
const STAGING_WRITES_MAX = 500;
const env = { VITRINE_SET_OFFSETS_TOPIC_NUM_PARTITIONS: "1" };
const vitrine = await commandLine(() => ({}));

interface Round {
  readonly name: string;
  /** WALs and staging.db exist only after a kill. */
  readonly verb: "stop" | "kill";
  readonly files: (dir: string) => string[];
  /** Selects the damage of the first file. Each further file gets the next one. */
  readonly shift: number;
}

/** For each topic, oldest first. */
const dataFiles = (dir: string) =>
  TOPICS.map(({ retentionMs }) =>
    readdirSync(dir)
      .filter((name) => name.includes(String(retentionMs)) && name.endsWith(".db"))
      .toSorted(),
  );
const perTopic = (name: string, verb: Round["verb"], pick: (files: string[]) => string): Round => ({
  name,
  verb,
  files: (dir) => dataFiles(dir).map(pick),
  shift: 0,
});
const inEachWay = (verb: Round["verb"], files: string[]) =>
  DAMAGES.slice(0, KINDS_PER_FILE).map((_, shift): Round => ({
    name: `${files.join(", ")} (${shift + 1})`,
    verb,
    files: () => files,
    shift,
  }));

const ROUNDS = [
  perTopic("key indexes", "stop", ([sealed]) => `${sealed}-keys`),
  perTopic("sealed data files", "stop", ([sealed]) => sealed!),
  perTopic("newest data files", "stop", (files) => files.at(-1)!),
  perTopic("WALs", "kill", (files) => `${files.at(-1)}-wal`),
  ...inEachWay("stop", ["metadata.db", "clean-shutdown.json", "ballast", "directory.lock"]),
  ...inEachWay("kill", ["metadata.db-wal", "staging.db", "durable-marker", "directory.json"]),
].map((round) => [round.name, round] as const);

/** The ballast is large, and only reserves space. */
const isData = (name: string) => name !== "ballast";

function copyFiles(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const name of readdirSync(to).filter(isData)) rmSync(join(to, name));
  for (const name of readdirSync(from).filter(isData)) cpSync(join(from, name), join(to, name));
}

/** Broker 1's directory. */
class Victim {
  readonly root = mkdtempSync(join(tmpdir(), "vitrine-damage-"));
  readonly dataDir = join(this.root, "data");
  readonly dir = join(this.dataDir, "broker-1");
  readonly #random = seededRandom(SEED);
  readonly #shift = randomBelow(this.#random, DAMAGES.length);
  readonly #earlier = new Map<string, Buffer>();

  /** A rollback restores the first version that was remembered, or else an empty file. */
  remember(): void {
    for (const name of readdirSync(this.dir))
      if (!this.#earlier.has(name) && isData(name)) this.#earlier.set(name, readFileSync(join(this.dir, name)));
  }

  damage({ files, shift }: Round): string {
    // A broker writes its ballast only some time after its start.
    writeFileSync(join(this.dir, "ballast"), "", { flag: "a" });
    const damaged = files(this.dir).map((name, index) => {
      const damage = DAMAGES[(this.#shift + shift + index) % DAMAGES.length]!;
      return damageFile(join(this.dir, name), damage, this.#earlier.get(name) ?? Buffer.alloc(0), this.#random);
    });
    return `seed ${SEED}: ${damaged.join(", ")}`;
  }

  /** A broker would need hours or megabytes to seal its files, and an idle machine to index their keys. */
  async seal(): Promise<void> {
    const { dir } = this;
    const { brokerEpoch } = JSON.parse(readFileSync(join(dir, "clean-shutdown.json"), "utf8")) as {
      brokerEpoch: number;
    };
    const store = await openSqliteLogStore({
      dir,
      durability: "os",
      segmentMs: 1,
      maintenanceIntervalMs: 20,
      idleShare: () => 1,
    });
    const isIndexed = () => dataFiles(dir).every(([sealed]) => existsSync(join(dir, `${sealed}-keys`)));
    await waitFor(isIndexed, { what: "key indexes" }).finally(() => store.close(brokerEpoch));
  }

  async writeUntilStaged(workload: DamageWorkload, cluster: RunningCluster): Promise<void> {
    // Only a run of writes without a pause starts the staging.
    for (let count = 0; count < STAGING_WRITES_MAX && !existsSync(join(this.dir, "staging.db-wal")); count++)
      await workload.write(cluster);
    await workload.write(cluster);
  }
}

async function expectKeysFound(cluster: RunningCluster): Promise<void> {
  for (const { name } of TOPICS)
    expect(await cluster.json(`/topics/${name}/records?key=0&limit=1`)).toMatchObject({ records: [{ offset: 0 }] });
}

describe("with three brokers, the damaged one heals and serves every record", () => {
  const workload = new DamageWorkload();
  let victim: Victim;
  let cluster: RunningCluster;
  const control = async (verb: string, context = "") => {
    const response = await cluster.control(`/brokers/1/${verb}`);
    expect(response.status, `${await response.text()} ${context}`).toBe(200);
  };
  const restartAndHeal = async (context: string) => {
    await control("restart", context);
    const isHealed = async () => {
      const { data } = await cluster.json<{ data: TopicSummary[] }>("/topics?internal=1");
      expect(data.filter((topic) => topic.under_replicated + topic.leaderless > 0)).toEqual([]);
      await cluster.json("/elections", { method: "POST" });
      await workload.expectComplete(cluster);
      return true;
    };
    await waitFor(isHealed, { what: `broker 1 to heal (${context})`, everyMs: 300 });
  };

  beforeAll(async () => {
    victim = new Victim();
    cluster = await startCluster({ dataDir: victim.dataDir, env });
    await workload.createTopics(cluster);
    for (const isLast of [false, true]) {
      for (let count = 0; count < 3; count++) await workload.write(cluster);
      await control("stop");
      if (isLast) await victim.seal();
      victim.remember();
      await restartAndHeal("undamaged");
    }
  });
  afterAll(async () => {
    await cluster?.stop();
    rmSync(victim.root, { recursive: true, force: true });
  });

  test.each(ROUNDS)("%s", async (_, round) => {
    if (round.verb === "kill") await victim.writeUntilStaged(workload, cluster);
    else await workload.write(cluster);
    await control(round.verb);
    const context = victim.damage(round);
    victim.remember();
    // The broker has a backlog to fetch as well.
    await workload.write(cluster);
    await restartAndHeal(context);
    await expectKeysFound(cluster);
    if (round.name !== "sealed data files") return;
    // A missing file is found at start-up, possibly before the gateway has reconnected to the broker.
    const { name } = TOPICS[context.split(", ").findIndex((part) => part.endsWith("deleted"))]!;
    const changes = async () =>
      (await repairEvents(cluster)).filter(({ topic, p }) => topic === name && p === 0).map(({ change }) => change);
    await expect.poll(changes).toEqual(expect.arrayContaining(["damaged", "repaired"]));
  });
});

describe("a sole broker destroys nothing further", () => {
  const workload = new DamageWorkload();
  let victim: Victim;
  let checkpointedCount: number;
  const start = () => startCluster({ dataDir: victim.dataDir, env, args: ["--brokers", "1"] });
  const saved = (verb: Round["verb"]) => join(victim.root, verb);

  beforeAll(async () => {
    victim = new Victim();
    for (const step of ["create", "seal", "kill"]) {
      await using cluster = await start();
      if (step === "create") await workload.createTopics(cluster);
      checkpointedCount = workload.values.length;
      for (let count = 0; count < 3; count++) await workload.write(cluster);
      if (step === "kill") {
        await victim.writeUntilStaged(workload, cluster);
        process.kill(cluster.ready.brokers[0]!.pid, "SIGKILL");
        break;
      }
      await cluster.stop();
      if (step === "seal") await victim.seal();
      victim.remember();
    }
    copyFiles(victim.dir, saved("kill"));
    await (await start()).stop();
    copyFiles(victim.dir, saved("stop"));
  });
  afterAll(() => rmSync(victim.root, { recursive: true, force: true }));

  test.each(ROUNDS)("%s", async (_, round) => {
    copyFiles(saved(round.verb), victim.dir);
    const files = round.files(victim.dir);
    const context = victim.damage(round);
    const damaged = await start().catch((error: Error) => {
      expect(error.message, context).toContain("--accept-loss");
      return null;
    });
    if (damaged) {
      await using cluster = damaged;
      const counts = await workload.read(cluster);
      if (counts.every((count) => count === workload.values.length)) return await expectKeysFound(cluster);
      // A short WAL looks like a power failure, so the broker continues with the commits before the damage.
      if (round.verb === "kill" && counts.every((count) => Number(count) >= checkpointedCount)) return;
    }
    for (const name of files.filter(isData)) cpSync(join(saved(round.verb), name), join(victim.dir, name));
    await using restored = await start();
    await waitFor(() => workload.expectComplete(restored).then(() => true), { what: `all records (${context})` });
  });

  test("BK15 a corrupt header fails a backup and a verification, and the node starts once the loss is accepted", async () => {
    copyFiles(saved("stop"), victim.dir);
    const name = dataFiles(victim.dir)[0]!.at(-1)!;
    writeFileSync(join(victim.dir, name), Buffer.alloc(100), { flag: "r+" });
    const dataDir = join(victim.root, "backup");
    const namesFile = expect.stringContaining(name);
    expect(await vitrine.run(["backup", dataDir, "--data-dir", victim.dataDir])).toMatchObject({
      code: 1,
      stderr: namesFile,
    });
    cpSync(victim.dataDir, dataDir, { recursive: true });
    expect(await vitrine.run(["verify", dataDir])).toMatchObject({ code: 2, stdout: namesFile });
    expect(await vitrine.run(["verify", "--accept-loss", join(dataDir, "broker-1")])).toMatchObject({ code: 0 });
    await using cluster = await startCluster({ dataDir, env, args: ["--brokers", "1"] });
    await expect
      .poll(async () => new Set((await workload.read(cluster)).slice(2)))
      .toEqual(new Set([workload.values.length]));
  });
});
