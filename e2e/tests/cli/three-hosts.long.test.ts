/** A cluster from `vitrine bundle` on three hosts, which are network namespaces. */
import { hash } from "node:crypto";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine, type Started } from "../../fixtures/cluster/command-line.ts";
import { namespaces } from "../../fixtures/cluster/container.ts";
import { CLIENT_ADDRESS, HostNetwork } from "../../fixtures/system/host-network.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import type { PipelineEvent, Sale } from "../../fixtures/workloads/sales-pipeline.ts";

const PARTITIONS = [0, 1, 2];
const STAGES = ["producer", "connector", "query", "queue", "dead letters", "browser"] as const;
const SLOWLY = { everyMs: 250, timeoutMs: 240_000 };
const BACKLOG_RECORDS = 100_000;
const STATEMENTS = [
  "CREATE STREAM IF NOT EXISTS sales (shop INT, atMs BIGINT, amount INT) WITH (KAFKA_TOPIC='sales', FORMAT='JSON');",
  `CREATE TABLE IF NOT EXISTS totals AS
     SELECT shop, AS_VALUE(shop) AS id, MAX(atMs) AS atMs, SUM(amount) AS amount FROM sales GROUP BY shop;`,
];

const idsOf = (sales: readonly Sale[]) => sales.map(({ shop, atMs }) => `${shop}:${atMs}`).toSorted();
const digestOf = (values: readonly string[]) => `${values.length} values, ${hash("sha256", values.toSorted().join())}`;
const jsonLines = <Line>(text: string) =>
  text
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Line);

describeWith(namespaces(), "three hosts", async () => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-hosts-"));
  const { run } = await commandLine(() => ({ cwd: dir }));
  const vitrine = [process.execPath, await vitrineEntry()];
  const network = new HostNetwork(3);
  const hosts = network.addresses;
  const [first, second, third] = hosts as [string, string, string];
  const security = join(dir, "bundle/operator/security");
  const servers = hosts.map((host) => `${host}:9092`).join();
  const brokers = new Map<string, Started>();
  const supervisors = new Map<string, Started>();
  let gateway: Started;

  /** Each host runs a copy at another path. */
  const homeOf = (host: string) => join(dir, `host ${host}`);
  const copyToHosts = () => hosts.map((host) => cpSync(join(dir, "bundle", host), homeOf(host), { recursive: true }));
  const bundle = async (out: string) => {
    const names = [...hosts.flatMap((host) => ["--host", host]), "--allowed-host", CLIENT_ADDRESS];
    const result = await run(["bundle", ...names, "--out", out]);
    expect(result.code, result.stderr).toBe(0);
  };
  const startBroker = (host: string) =>
    brokers
      .set(host, network.start(host, [...vitrine, "broker", "--config", join(homeOf(host), "broker.json")]))
      .get(host)!;
  const stopBroker = async (host: string) => {
    brokers.get(host)!.child.kill("SIGTERM");
    expect((await brokers.get(host)!.finished).code).toBe(0);
  };
  const client = (...command: string[]) => network.start(CLIENT_ADDRESS, command).finished;
  const curl = async (...args: string[]) =>
    (await client("curl", "-sS", "-m", "20", "-K", join(security, "curl.conf"), ...args)).stdout;
  const kcat = (...args: string[]) => client("kcat", "-F", join(security, "librdkafka.properties"), ...args);
  const untilInSync = (ids: string, via = first) =>
    waitFor(
      async () => {
        const { stdout } = await kcat("-b", `${via}:9092`, "-L", "-t", "orders");
        const sets = Array.from(stdout.matchAll(/isrs: ([\d,]+)$/gm), ([, isr]) => isr!.split(",").toSorted().join());
        return sets.length === PARTITIONS.length && sets.every((isr) => isr === ids);
      },
      { what: `the in-sync replicas to be ${ids}`, everyMs: 250, timeoutMs: 120_000 },
    );

  beforeAll(async () => {
    await network.open();
    await bundle("bundle");
    copyToHosts();
    for (const host of hosts) startBroker(host);
    gateway = network.start(first, [...vitrine, "gateway", "--config", join(homeOf(first), "gateway.json")]);
    const create = ["-X", "PUT", "--json", '{"partitions":3,"replication":3}', `https://${first}:8080/topics/orders`];
    await waitFor(async () => (await curl(...create)).includes('"leader"'), { what: "the topic", everyMs: 250 });
    await untilInSync("1,2,3");
  });
  afterAll(async () => {
    await network.close();
    rmSync(dir, { recursive: true, force: true });
  });

  test("the gateway serves the API, Schema Registry and Connect, and no host has the CA's key", async () => {
    expect((await curl(`https://${first}:8081/subjects`)).trim()).toBe("[]");
    expect((await curl(`https://${first}:8080/services/connect/connectors`)).trim()).toBe("[]");
    expect(await curl(`https://${third}:8092/topics/orders`)).toContain('"leader"');
    expect(await curl("-u", "admin:wrong-password", `https://${first}:8080/topics`)).toContain('"status":401');
    const key = readFileSync(join(security, "cluster-ca.key"), "utf8").split("\n")[2]!;
    expect((await client("grep", "-rlF", "--", key, ...hosts.map((host) => join(dir, "bundle", host)))).code).toBe(1);
  });

  test("no acknowledged record is lost in a partition, a renewal and a rolling restart", async () => {
    const script = join(import.meta.dirname, "../../fixtures/workloads/secure-writer.ts");
    const writer = network.start(CLIENT_ADDRESS, [process.execPath, script, security, servers, "orders", "3"]);
    const acknowledged = () => writer.stdout().split("\n").slice(0, -1);
    const untilProgress = (what: string) => {
      const from = acknowledged().length;
      const hasNew = (partition: number) =>
        acknowledged()
          .slice(from)
          .filter((value) => value.startsWith(`${partition}:`)).length >= 5;
      return waitFor(() => PARTITIONS.every(hasNew), { what: `writes ${what}`, timeoutMs: 120_000 });
    };
    await untilProgress("at the start");

    const { controller } = JSON.parse(await curl(`https://${first}:8080/cluster`)) as { controller: number };
    const isolated = hosts[controller - 1]!;
    network.partition(isolated, true);
    await untilInSync([1, 2, 3].filter((id) => id !== controller).join(), isolated === first ? second : first);
    await untilProgress("during the partition");
    network.partition(isolated, false);
    await untilInSync("1,2,3");

    const certificate = () => readFileSync(join(homeOf(first), "security/node-1.pem"), "utf8");
    const before = certificate();
    await bundle("bundle");
    copyToHosts();
    expect(certificate()).not.toBe(before);
    for (const host of hosts) {
      await stopBroker(host);
      await untilProgress(`without ${host}`);
      const restarted = startBroker(host);
      await waitFor(() => restarted.stdout().includes('"msg":"ready"'), { what: restarted.stdout });
      await untilInSync("1,2,3");
    }
    await untilProgress("at the end");
    writer.child.kill("SIGTERM");
    await writer.finished;

    const stored = new Set((await kcat("-b", servers, "-C", "-t", "orders", "-e", "-q")).stdout.split("\n"));
    expect(acknowledged().filter((value) => !stored.has(value))).toEqual([]);
  });

  test("a node with another node's certificate, or one from another CA, is rejected", async () => {
    await bundle("foreign");
    const own = join(homeOf(third), "security/node-3.pem");
    const [others, foreign] = [
      join(homeOf(second), "security/node-2.pem"),
      join(dir, "foreign", third, "security/node-3.pem"),
    ];
    await stopBroker(third);
    await untilInSync("1,2");
    cpSync(others, own);
    expect(await startBroker(third).finished).toMatchObject({ code: 1, stderr: expect.stringContaining("CN=node-3") });

    cpSync(foreign, own);
    const peer = brokers.get(first)!;
    const from = peer.stdout().length;
    const stranger = startBroker(third);
    await waitFor(() => /certificate/i.test(peer.stdout().slice(from)), { what: () => peer.stdout().slice(from) });
    expect(stranger.stdout()).not.toContain('"msg":"ready"');
    await untilInSync("1,2");
  });

  const untilEmpty = (host: string) =>
    waitFor(() => network.pidsOn(host).length === 0, { what: `all processes on ${host} to exit`, ...SLOWLY });
  const commandOn = (host: string, ...args: string[]) =>
    network.start(host, [...vitrine, ...args, "--data-dir", homeOf(host)]).finished;
  const untilPrinted = (host: string, text: string) => {
    const { stdout, stderr } = supervisors.get(host)!;
    return waitFor(() => stdout().includes(text), { what: () => `${text} in ${stdout()}${stderr()}`, ...SLOWLY });
  };
  const installHost = (host: string) => {
    cpSync(join(dir, "bundle", host), homeOf(host), { recursive: true });
    supervisors.set(host, network.start(host, [...vitrine, "host", homeOf(host)]));
    return untilPrinted(host, "The host is ready.");
  };
  const untilResponse = async (expected: RegExp, ...args: string[]) => {
    let response = "";
    const what = () => `${expected} from ${args.join(" ")}, not ${response}`;
    await waitFor(async () => expected.test((response = await curl(...args))), { what, ...SLOWLY });
  };
  const untilReplicated = async (host: string) => {
    let stdout = "";
    const isDone = async () => {
      ({ stdout } = await commandOn(host, "topics", "list", "--internal", "--json"));
      return (JSON.parse(stdout) as { under_replicated: number }[]).every((topic) => topic.under_replicated === 0);
    };
    await waitFor(isDone, { what: () => `full replication in ${stdout}`, ...SLOWLY, everyMs: 2_000 });
  };

  test("killed commands leave no process, and `vitrine host` takes over and restarts what crashes", async () => {
    brokers.get(second)!.child.kill("SIGINT");
    expect((await brokers.get(second)!.finished).code).toBe(0);
    for (const { child } of [gateway, ...brokers.values()]) child.kill("SIGKILL");
    await Promise.all(hosts.map(untilEmpty));
    await Promise.all(hosts.map(installHost));
    expect(readFileSync(join(homeOf(third), "vitrine.service"), "utf8")).toMatch(/^ExecStart=.* vitrine host /m);
    const again = await network.start(third, [...vitrine, "host", homeOf(third)]).finished;
    expect(again).toMatchObject({ code: 1, stderr: expect.stringContaining("is in use by process") });

    const lock = JSON.parse(readFileSync(join(homeOf(third), "cluster.lock"), "utf8")) as {
      processes: { pid: number }[];
    };
    for (const { pid } of lock.processes) process.kill(pid, "SIGKILL");
    await untilPrinted(third, "Restarted broker 3.");
    await untilResponse(/"leader"/, `https://${third}:8080/topics/orders`);
    await untilInSync("1,2,3");
  });

  /** Only the first host gets requests, so the others must start their services themselves. */
  async function startPipeline(): Promise<Started> {
    const put = (expected: RegExp, path: string, body: object) =>
      untilResponse(expected, "-X", "PUT", "--json", JSON.stringify(body), `https://${first}:8080${path}`);
    await put(/"leader"/, "/topics/sales", { partitions: PARTITIONS.length });
    await put(/"tasks"/, "/services/connect/connectors/webhook/config", {
      "connector.class": "HttpSink",
      "tasks.max": "3",
      topics: "sales",
      "value.converter": "org.apache.kafka.connect.storage.StringConverter",
      "http.url": `http://${CLIENT_ADDRESS}/`,
    });
    const streamsProperties = { "auto.offset.reset": "earliest", "processing.guarantee": "exactly_once_v2" };
    const statements = JSON.stringify({ ksql: STATEMENTS.join("\n"), streamsProperties });
    await untilResponse(/^\[/, "--json", statements, `https://${first}:8088/ksql`);
    const created = await commandOn(first, "tokens", "create", "pipeline");
    expect(created.code, created.stderr).toBe(0);
    const token = created.stdout.trim();
    const script = join(import.meta.dirname, "../../fixtures/workloads/sales-pipeline.ts");
    const trust = `NODE_EXTRA_CA_CERTS=${join(security, "ca.pem")}`;
    return network.start(CLIENT_ADDRESS, ["env", trust, process.execPath, script, token, CLIENT_ADDRESS, ...hosts]);
  }

  /** Records that each new host must copy. Resolves with their digest. */
  async function writeBacklog(): Promise<string> {
    const body = JSON.stringify({ partitions: PARTITIONS.length });
    await untilResponse(/"leader"/, "-X", "PUT", "--json", body, `https://${first}:8080/topics/backlog`);
    const values = Array.from({ length: BACKLOG_RECORDS }, (_, index) => String(index).padStart(100, "0"));
    const file = join(dir, "backlog.txt");
    writeFileSync(file, values.map((value, index) => `${index}:${value}\n`).join(""));
    const written = await kcat(
      "-b",
      servers,
      "-P",
      "-t",
      "backlog",
      "-K:",
      "-X",
      "enable.idempotence=true",
      "-l",
      file,
    );
    expect(written.code, written.stderr).toBe(0);
    return digestOf(values);
  }

  test("a pipeline loses nothing while each host in turn is killed and replaced", { timeout: 900_000 }, async () => {
    const backlog = await writeBacklog();
    const pipeline = await startPipeline();
    const seenBy = (stage: PipelineEvent["stage"]) =>
      jsonLines<PipelineEvent>(pipeline.stdout()).filter((event) => event.stage === stage);
    /** Resolves with the time that each stage took to see a new record of every partition. */
    const untilProgress = (when: string) => {
      const fromMs = Date.now();
      return Promise.all(
        STAGES.map(async (stage) => {
          const shops = () => new Set(seenBy(stage).flatMap(({ shop, atMs }) => (atMs > fromMs ? [shop] : [])));
          const what = () => `${stage} ${when} ${pipeline.stderr()}`;
          await waitFor(() => shops().size === PARTITIONS.length, { what, ...SLOWLY, everyMs: 1_000 });
          return `${stage} ${Math.round((Date.now() - fromMs) / 1000)} s`;
        }),
      );
    };
    const register = (host: string, type: string, id: number) => {
      const body = JSON.stringify({ schema: JSON.stringify(type) });
      return untilResponse(new RegExp(`"id":${id}`), "--json", body, `https://${host}:8081/subjects/${type}/versions`);
    };
    await register(first, "int", 1);
    await untilProgress("at the start");

    const failures = [
      { host: first, name: "a power failure", isSilent: true, killsAll: true },
      { host: second, name: "SIGKILL to the command", isSilent: false, killsAll: false },
      { host: third, name: "SIGKILL to all processes", isSilent: false, killsAll: true },
    ];
    for (const { host, name, isSilent, killsAll } of failures) {
      if (isSilent) network.silence(host, true);
      // Unlike `process.kill`, the command continues after a process that has already exited.
      if (killsAll) await client("sh", "-c", `kill -KILL ${network.pidsOn(host).join(" ")}`);
      else supervisors.get(host)!.child.kill("SIGKILL");
      await untilEmpty(host);
      rmSync(homeOf(host), { recursive: true });
      console.log(`Resumed after ${name}: ${(await untilProgress(`without ${host}`)).join(", ")}`);
      if (isSilent) {
        await register(second, "long", 2);
        network.silence(host, false);
      }
      await installHost(host);
      await untilReplicated(host);
      console.log(`After the replacement: ${(await untilProgress(`with a new ${host}`)).join(", ")}`);
    }

    pipeline.child.stdin.end();
    await waitFor(() => seenBy("ended").length === PARTITIONS.length, { what: "the last writes", ...SLOWLY });
    const stored = jsonLines<Sale>((await kcat("-b", servers, "-C", "-t", "sales", "-e", "-q")).stdout);
    expect(idsOf(stored)).toEqual(expect.arrayContaining(idsOf(seenBy("producer"))));
    const distinct = (stage: PipelineEvent["stage"]) => [...new Set(idsOf(seenBy(stage)))];
    const results = () => ({
      browser: idsOf(seenBy("browser")),
      connector: distinct("connector"),
      queue: distinct("queue"),
      deadLetters: distinct("dead letters"),
      totals: PARTITIONS.map((shop) => seenBy("query").findLast((total) => total.shop === shop)?.amount),
    });
    await expect.poll(results, { interval: SLOWLY.everyMs, timeout: SLOWLY.timeoutMs }).toEqual({
      browser: idsOf(stored),
      connector: idsOf(stored),
      queue: idsOf(stored),
      deadLetters: idsOf(stored.filter(({ amount }) => amount === 1)),
      totals: PARTITIONS.map((shop) => stored.reduce((sum, sale) => sum + (sale.shop === shop ? sale.amount : 0), 0)),
    });
    const copied = await kcat("-b", servers, "-C", "-t", "backlog", "-e", "-q");
    expect(digestOf(copied.stdout.split("\n").slice(0, -1))).toBe(backlog);

    expect((await commandOn(first, "down")).code).toBe(0);
    expect((await supervisors.get(first)!.finished).code).toBe(0);
    expect(network.pidsOn(first)).toEqual([]);
  });
});
