/** Vitrine's worker beside Apache Kafka's, set up and separated as the manual and the printed advice say. */
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { CdcDatabase } from "../../fixtures/connect/cdc-database.ts";
import { ConnectClient, killConnectWorker } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { startJavaWorker } from "../../fixtures/connect/java-worker.ts";
import { startPostgres } from "../../fixtures/connect/other-servers.ts";
import { debeziumJars } from "../../fixtures/kafka/kafka-jars.ts";
import { pageText } from "../../fixtures/manual/manual-blocks.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const POLL = { timeout: 40_000, interval: 200 };
const TEST_MS = 300_000;
const MANUAL = pageText("connect.md#java-connectors");
const MANUAL_PROPERTIES = /```properties\n([^`]+)```/.exec(MANUAL)![1]!;
const MANUAL_CONNECTOR = JSON.parse(/-d '([^']+)'/.exec(MANUAL)![1]!) as Record<string, string>;
const KAFKA_SAMPLE = [
  "group.id=connect-cluster",
  "config.storage.topic=connect-configs",
  "offset.storage.topic=connect-offsets",
  "status.storage.topic=connect-status",
];
const STRINGS = "org.apache.kafka.connect.storage.StringConverter";
const ONE_BROKER = ["--brokers", "1"];

function scratchDir(): string {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-java-worker-"));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

async function valuesOf<Value = string>(cluster: RunningCluster, topic: string): Promise<Value[]> {
  const { records = [] } = await cluster.json<{ records?: { value: Value }[] }>(`/topics/${topic}/contents`);
  return records.map(({ value }) => value);
}

/** A file source that both kinds of worker can run. */
function fileSource(dir: string, name: string) {
  const [file, lines] = [join(dir, name), [] as string[]];
  const [expected, readBy] = [[] as string[], new Map<string, number>()];
  writeFileSync(file, "");
  const connectorClass = "org.apache.kafka.connect.file.FileStreamSourceConnector";
  const creation = { "topic.creation.default.partitions": "1", "topic.creation.default.replication.factor": "1" };
  return {
    config: { "connector.class": connectorClass, file, topic: name, "value.converter": STRINGS, ...creation },
    /** Appends a line, which only `worker` may write. Each kind has its own offsets, so it also catches up. */
    async expectRunBy(worker: "java" | "vitrine", cluster: RunningCluster, offsetTopic = "connect-offsets") {
      lines.push(`line-${lines.length}`);
      appendFileSync(file, `${lines.at(-1)}\n`);
      expected.push(...lines.slice(readBy.get(worker)));
      readBy.set(worker, lines.length);
      const storedPositions = async () => {
        type Offsets = { records?: { key: string; value: { position: number } | null }[] };
        const { records = [] } = await cluster.json<Offsets>(`/topics/${offsetTopic}/contents`);
        return records.filter(({ key }) => key.startsWith(`["${name}"`)).map(({ value }) => value?.position);
      };
      await expect.poll(storedPositions, POLL).toContain(readFileSync(file).length);
      expect(await valuesOf(cluster, name)).toEqual(expected);
    },
    forgetRecords: () => void expected.splice(0),
  };
}

const problemsOf = async (cluster: RunningCluster) => (await cluster.fetch("/cluster/problems")).text();

/** Writes the settings that advice names to a file, and returns the arguments that pass it. */
function followAdvice(dir: string, advice: string): string[] {
  const settings = /restart (?:this worker|it) with (.+?) in the file/i.exec(advice)![1]!;
  writeFileSync(join(dir, "connect.properties"), settings.replaceAll(" and ", "\n"));
  return [...ONE_BROKER, "--connect-config", join(dir, "connect.properties")];
}

describeWith(debeziumJars(), "beside a Java worker", ({ classPath }) => {
  const startJava = (dir: string, cluster: RunningCluster, settings: readonly string[] = []) => {
    const own = [`bootstrap.servers=${cluster.bootstrapServers}`, "offset.flush.interval.ms=200", ...settings];
    return startJavaWorker(classPath, dir, MANUAL_PROPERTIES + own.join("\n"));
  };

  describeWith(earlierRelease("0.5.0"), "after an upgrade from 0.5.0", ({ entry }) => {
    test(
      "CN15 CN16 it stands by for a later Java worker, also after a crash, until a takeover",
      { timeout: TEST_MS },
      async () => {
        const dir = scratchDir();
        const [own, theirs] = [fileSource(dir, "own"), fileSource(dir, "theirs")];
        const options = { args: ONE_BROKER, dataDir: join(dir, "data") };
        {
          await using earlier = await startCluster({ ...options, entry });
          await new ConnectClient(earlier.ready.connect).create("own", own.config);
          await own.expectRunBy("vitrine", earlier);
        }
        await using cluster = await startCluster(options);
        const ours = new ConnectClient(cluster.ready.connect);
        await own.expectRunBy("vitrine", cluster);
        {
          await using java = await startJava(dir, cluster, KAFKA_SAMPLE);
          await expect.poll(() => problemsOf(cluster), POLL).toContain("send POST /admin/takeover to this worker");
          await java.client.create("theirs", theirs.config);
          for (const source of [theirs, own]) await source.expectRunBy("java", cluster);
          killConnectWorker(cluster);
          await expect.poll(async () => (await ours.request("POST", "/admin/takeover")).status, POLL).toBe(409);
          for (const source of [theirs, own]) await source.expectRunBy("java", cluster);
          expect(await java.client.states("own")).toBe("RUNNING RUNNING");
          await expect.poll(() => problemsOf(cluster), POLL).toContain("connector-needs-action");
        }
        // The manual's "Move the Java worker".
        expect((await ours.request("DELETE", "/connectors/theirs")).status).toBe(204);
        expect((await ours.request("POST", "/admin/takeover")).status).toBe(204);
        await using moved = await startJava(dir, cluster, [
          "group.id=connect-cluster",
          "offset.storage.topic=connect-offsets",
        ]);
        await moved.client.create("theirs", theirs.config);
        await theirs.expectRunBy("java", cluster);
        await own.expectRunBy("vitrine", cluster);
        await expect.poll(() => problemsOf(cluster), POLL).not.toContain("connector-");
      },
    );
  });

  test(
    "CN15 after a Java worker, it declines to start, and its advice separates them",
    { timeout: TEST_MS },
    async () => {
      const dir = scratchDir();
      const [own, theirs] = [fileSource(dir, "own"), fileSource(dir, "theirs")];
      const dataDir = join(dir, "data");
      let advice: string;
      {
        await using cluster = await startCluster({ args: ONE_BROKER, dataDir });
        await using java = await startJava(dir, cluster, KAFKA_SAMPLE);
        await java.client.create("theirs", theirs.config);
        const { status, body } = await new ConnectClient(cluster.ready.connect).request("GET", "/connectors");
        expect(status).toBe(503);
        advice = (body as { message: string }).message;
        await theirs.expectRunBy("java", cluster);
      }
      {
        await using cluster = await startCluster({ args: followAdvice(dir, advice), dataDir });
        await using _java = await startJava(dir, cluster, KAFKA_SAMPLE);
        await new ConnectClient(cluster.ready.connect).create("own", own.config);
        await theirs.expectRunBy("java", cluster);
        await own.expectRunBy("vitrine", cluster);
      }
      await using cluster = await startCluster({ args: followAdvice(dir, advice.split("To replace")[1]!), dataDir });
      await theirs.expectRunBy("vitrine", cluster);
    },
  );

  test(
    "CN15 it keeps running beside a Java worker that shares only the status topic",
    { timeout: TEST_MS },
    async () => {
      const dir = scratchDir();
      const [own, theirs] = [fileSource(dir, "own"), fileSource(dir, "theirs")];
      writeFileSync(join(dir, "connect.properties"), "config.storage.topic=vitrine-configs");
      await using cluster = await startCluster({
        args: [...ONE_BROKER, "--connect-config", join(dir, "connect.properties")],
      });
      await new ConnectClient(cluster.ready.connect).create("own", own.config);
      await own.expectRunBy("vitrine", cluster);
      await using java = await startJava(dir, cluster, KAFKA_SAMPLE);
      await java.client.create("own", theirs.config);
      await expect.poll(() => problemsOf(cluster), POLL).toContain("status.storage.topic=vitrine-connect-status in");
      await own.expectRunBy("vitrine", cluster);
      killConnectWorker(cluster);
      await own.expectRunBy("vitrine", cluster);
    },
  );

  test("a group that Java workers hold is listed as a problem, whose advice works", { timeout: TEST_MS }, async () => {
    const dir = scratchDir();
    const own = fileSource(dir, "own");
    const dataDir = join(dir, "data");
    let problems: string;
    {
      await using cluster = await startCluster({ args: ONE_BROKER, dataDir });
      await using _java = await startJava(dir, cluster, ["group.id=vitrine-connect"]);
      await new ConnectClient(cluster.ready.connect).create("own", own.config);
      await expect.poll(() => problemsOf(cluster), POLL).toContain("group.id=");
      problems = await problemsOf(cluster);
    }
    await using cluster = await startCluster({ args: followAdvice(dir, problems), dataDir });
    await own.expectRunBy("vitrine", cluster);
  });

  withProgram("postgres", (program) => {
    test(
      "the manual's Debezium and Vitrine's connectors keep their state through a clear",
      { timeout: TEST_MS },
      async () => {
        const dir = scratchDir();
        const own = fileSource(dir, "own");
        await using postgres = await startPostgres(program);
        const database = await CdcDatabase.create(
          postgres,
          "CREATE TABLE orders (id int PRIMARY KEY)",
          "INSERT INTO orders VALUES (1)",
        );
        const topics = ["config", "offset", "status"].map((kind) => `${kind}.storage.topic=own-${kind}`);
        writeFileSync(join(dir, "connect.properties"), topics.join("\n"));
        await using cluster = await startCluster({
          ephemeral: true,
          args: ["--connect-config", join(dir, "connect.properties")],
        });
        const orders = async () =>
          (await valuesOf<{ after: { id: number } }>(cluster, "shop.public.orders")).map(({ after }) => after.id);
        const [ours, copy] = [new ConnectClient(cluster.ready.connect), join(dir, "copy")];
        await ours.create("own", own.config);
        await ours.create("copy", {
          "connector.class": "FileStreamSink",
          topics: "own",
          file: copy,
          "value.converter": STRINGS,
        });
        const copied = () => readFileSync(copy, "utf8");
        {
          await using java = await startJava(dir, cluster);
          await java.client.create("shop", {
            ...MANUAL_CONNECTOR,
            "database.port": String(postgres.port),
            "database.dbname": database.name,
          });
          await expect.poll(orders, POLL).toEqual([1]);
          await database.execute("INSERT INTO orders VALUES (2)");
          await expect.poll(orders, POLL).toEqual([1, 2]);
          await expect.poll(() => valuesOf(cluster, "my_connect_offsets"), POLL).not.toEqual([]);
          await own.expectRunBy("vitrine", cluster, "own-offset");
          await expect.poll(copied, POLL).toBe("line-0\n");
          expect((await cluster.control("/clear")).ok).toBe(true);
          for (const topic of [...topics, ...MANUAL_PROPERTIES.match(/topic=.+/g)!].map((line) => line.split("=")[1]!))
            expect(await valuesOf(cluster, topic), topic).not.toEqual([]);
          await database.execute("INSERT INTO orders VALUES (3)");
          await expect.poll(orders, POLL).toEqual([3]);
          own.forgetRecords();
          await own.expectRunBy("vitrine", cluster, "own-offset");
          await expect.poll(copied, POLL).toBe("line-0\nline-1\n");
        }
        // Only a restart reads the topics again.
        killConnectWorker(cluster);
        await using _java = await startJava(dir, cluster);
        await database.execute("INSERT INTO orders VALUES (4)");
        await expect.poll(orders, POLL).toEqual([3, 4]);
        await own.expectRunBy("vitrine", cluster, "own-offset");
      },
    );
  });
});
