/** A cluster from `vitrine bundle` on three hosts, which are network namespaces. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine, type Started } from "../../fixtures/cluster/command-line.ts";
import { namespaces } from "../../fixtures/cluster/container.ts";
import { CLIENT_ADDRESS, HostNetwork } from "../../fixtures/system/host-network.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

const PARTITIONS = [0, 1, 2];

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

  /** Each host runs a copy at another path. */
  const homeOf = (host: string) => join(dir, `host ${host}`);
  const copyToHosts = () => hosts.map((host) => cpSync(join(dir, "bundle", host), homeOf(host), { recursive: true }));
  const bundle = async (out: string) => {
    const result = await run(["bundle", ...hosts.flatMap((host) => ["--host", host]), "--out", out]);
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
    network.start(first, [...vitrine, "gateway", "--config", join(homeOf(first), "gateway.json")]);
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
});
