/** Containers that form one cluster (apps/server/src/container/member/SPEC.md), each in its own network namespace. */
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { ComposeNetwork } from "../../fixtures/cluster/compose-network.ts";
import { ContainerHost, namespaces } from "../../fixtures/cluster/container.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { pageText } from "../../fixtures/manual/manual-blocks.ts";

type Container = Awaited<ReturnType<ComposeNetwork["start"]>>;

const PAGE = pageText("containers.md#clusters-of-containers");
/** The shared variables, then those of each service. */
const [SHARED, ...SERVICES] = /```yaml\n(.*?)```/s
  .exec(PAGE)![1]!
  .split("<<: *cluster")
  .map((part) =>
    Object.fromEntries(part.matchAll(/(KAFKA_\w+): "?([^"\n]*)/g).map(([, name, value]) => [name!, value!])),
  );

describeWith(namespaces(), "a cluster of containers", () => {
  let host: ContainerHost;
  let network: ComposeNetwork;
  beforeAll(async () => {
    await (host = new ContainerHost()).open();
    await (network = new ComposeNetwork(host)).open();
  });
  afterAll(() => host.close());

  const start: ComposeNetwork["start"] = async (...args) => {
    const container = await network.start(...args);
    onTestFinished(() => container[Symbol.asyncDispose]());
    return container;
  };
  const until = (container: Container, condition: () => boolean | Promise<boolean>) =>
    waitFor(condition, { what: container.output, everyMs: 500, timeoutMs: 120_000 });
  const healthy = (container: Container) =>
    until(container, async () => (await container.healthCheck()).exitCode === 0);
  const syncCheck = (container: Container) => container.exec(["vitrine", "container", "--sync-check"]);
  const synced = (container: Container) => until(container, async () => (await syncCheck(container)).exitCode === 0);
  const curl = async (url: string) => (await host.run(["curl", "-s", url])).output;

  test("the manual's cluster keeps its records when a container is replaced with an empty one (CM2 CM3 CM9 CM12)", async () => {
    const declared = {
      VITRINE_INIT: "{topics: [{name: orders, partitions: 3, records: [{value: seed}]}]}",
      VITRINE_CONSOLE: "true",
    };
    const service = (id: number, volume?: string) =>
      start(`kafka-${id}`, { ...SHARED, ...SERVICES[id - 1], ...declared }, volume);
    const kcat = (id: number, ...args: string[]) => ["kcat", "-b", `kafka-${id}:9092`, "-t", "orders", ...args];
    const acknowledged = ["seed"];
    const write = async (id: number) => {
      const values = Array.from({ length: 30 }, (_, at) => String(acknowledged.length + at));
      const produce = kcat(id, "-P", "-E", "-K:", "-X", "enable.idempotence=true");
      expect(await host.run(produce, values.map((value) => `${value}:${value}\n`).join(""))).toMatchObject({
        exitCode: 0,
      });
      acknowledged.push(...values);
    };
    const isInSync = async (id: number) =>
      (await host.run(kcat(id, "-L"))).output.match(/isrs: \d,\d,\d/g)?.length === 3;

    const volume = host.newVolume();
    const third = await service(3, volume);
    await until(third, () => third.output().includes("Waiting for the controller quorum: kafka-1:9093 is unreachable"));
    expect(await third.healthCheck()).toMatchObject({ exitCode: 1 });
    expect(await syncCheck(third)).toMatchObject({ exitCode: 1 });
    const [second, first] = [await service(2), await service(1)];
    for (const container of [first, second, third]) await container.ready();
    await until(first, () => isInSync(1));
    await write(1);

    await first.stop("SIGKILL");
    await write(2);
    const replacement = await service(1);
    await replacement.ready();
    await healthy(replacement);
    await synced(replacement);
    expect(await replacement.exec(["vitrine", "wait"])).toMatchObject({ exitCode: 0 });
    expect(await isInSync(1)).toBe(true);
    expect(await third.stop("SIGTERM")).toEqual({ exitCode: 0, output: expect.stringMatching(/Stopped\.\n$/) });
    await write(1);
    await synced(second);
    expect(await second.exec(["vitrine", "wait", "--timeout", "0"])).toMatchObject({ exitCode: 1 });
    const { output: read } = await host.run(kcat(1, "-C", "-eqE", "-X", "log_level=0"));
    expect(read.match(/^\w+$/gm)?.toSorted()).toEqual(acknowledged.toSorted());
    await until(second, async () => (await curl("kafka-2:8080/topics/orders/values")).includes("seed"));
    expect(await second.exec(["vitrine", "status"])).toEqual({
      exitCode: 0,
      output: expect.stringContaining("kafka-2:9092"),
    });

    expect(await host.start({}, volume, ["vitrine", "verify"]).exited).toMatchObject({ exitCode: 0 });
    const alone = await start("kafka-3", {}, volume);
    expect(await alone.exited).toEqual({ exitCode: 1, output: expect.stringContaining("belongs to node 3") });
  });

  test("CM5 CM8 a SASL broker joins a dedicated controller, and its other ports need the secret", async () => {
    const shared = {
      VITRINE_CLUSTER_SECRET: "a-secret-for-this-test",
      KAFKA_CONTROLLER_QUORUM_VOTERS: "0@controller:9093",
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "USERS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    };
    const controller = await start("controller", {
      ...shared,
      KAFKA_NODE_ID: "0",
      KAFKA_PROCESS_ROLES: "controller",
      KAFKA_LISTENERS: "CONTROLLER://controller:9093",
    });
    const broker = await start("sasl", {
      ...shared,
      KAFKA_NODE_ID: "1",
      KAFKA_PROCESS_ROLES: "broker",
      KAFKA_LISTENERS: "USERS://:9092",
      KAFKA_NUM_PARTITIONS: "2",
      KAFKA_SASL_ENABLED_MECHANISMS: "PLAIN",
      KAFKA_LISTENER_NAME_USERS_PLAIN_SASL_JAAS_CONFIG: 'PlainLoginModule required user_alice="password";',
    });
    await broker.ready();
    await healthy(controller);
    await healthy(broker);
    await until(controller, () => controller.output().includes("Controller 0 is ready."));
    await Promise.all([controller, broker].map(synced));
    expect((await controller.exec(["vitrine", "topics", "list"])).output).toContain("Run the command on a broker");
    const login = [
      "security.protocol=SASL_PLAINTEXT",
      "sasl.mechanism=PLAIN",
      "sasl.username=alice",
      "sasl.password=password",
    ];
    const kcat = ["kcat", "-b", "sasl:9092", "-t", "private", ...login.flatMap((setting) => ["-X", setting])];
    expect(await host.run([...kcat, "-P"], "kept\n")).toMatchObject({ exitCode: 0 });
    expect((await host.run([...kcat, "-L"])).output).toContain("with 2 partitions");
    expect(await curl("sasl:8092/topics/private/values")).toContain('"status":401');
    expect(await host.run(["kcat", "-L", "-m", "2", "-b", "sasl:8392,sasl:9192"])).toMatchObject({ exitCode: 1 });
    const read = ["curl", "-s", "localhost:8080/topics/private/values"];
    await until(broker, async () => (await broker.exec(read)).output.includes("kept"));
  });
});
