/** The container image's entry point and health check, with real Compose environments and kcat as the client. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { COMPOSE_ENVIRONMENTS } from "../../fixtures/cluster/compose-environments.ts";
import { CONTAINER_IP, ContainerHost, namespaces } from "../../fixtures/cluster/container.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { REPLAYS } from "../../tools/image/testcontainers.ts";
import { ROOT } from "../../tools/run-command.ts";

const HEALTHY = { exitCode: 0, output: "healthy\n" };
const produce = (server: string) => ["kcat", "-P", "-b", server, "-t", "orders", "-p", "0"];
const consume = (server: string) => ["kcat", "-C", "-b", server, "-t", "orders", "-p", "0", "-c", "2", "-q"];
const consumeInGroup = (server: string) => [
  "kcat",
  "-b",
  server,
  "-G",
  "g",
  "-X",
  "auto.offset.reset=earliest",
  "-eq",
  "orders",
];

const EXAMPLE = readFileSync(join(ROOT, "apps/vitrine/compose.yaml"), "utf8");
const EXAMPLE_ENV = Object.fromEntries(
  [...EXAMPLE.matchAll(/^ +(KAFKA_\w+): (.*)$/gm)].map(([, name, value]) => [name!, value!]),
);
const OPEN_HTTP = ["--host", "0.0.0.0", "--insecure", "--allowed-host", "kafka"];

describeWith(namespaces(), "the container entry point", () => {
  let host: ContainerHost;
  beforeAll(() => (host = new ContainerHost()).open());
  afterAll(() => host.close());

  /** The ports that the container's network can connect to, from the kernel's socket tables. */
  const openPorts = (tables: string) =>
    [...tables.matchAll(/^ *\d+: (\w+):(\w+) \w+:0000 0A /gm)]
      .filter(([, address]) => address !== "0100007F")
      .map(([, , port]) => Number.parseInt(port!, 16))
      .toSorted((a, b) => a - b);

  test.each(COMPOSE_ENVIRONMENTS)("runs $title", async ({ env, inside, nodeId, ignored }) => {
    await using container = host.start(env, host.newVolume());
    await container.ready();
    expect(await container.healthCheck()).toEqual(HEALTHY);
    expect(/no effect in Vitrine: (.*)\.$/m.exec(container.output())?.[1]?.split(", ") ?? []).toEqual(ignored);

    for (const server of ["localhost:9092", ...(inside === null ? [] : [inside])])
      expect((await host.run(["kcat", "-L", "-b", server])).output).toContain(`broker ${nodeId} at ${server}`);
    expect(await host.run(produce("localhost:9092"), "from the host\n")).toMatchObject({ exitCode: 0 });
    expect(await container.exec(produce(inside ?? "localhost:9092"), "from inside\n")).toMatchObject({ exitCode: 0 });
    expect((await host.run(consume(inside ?? "localhost:9092"))).output).toBe("from the host\nfrom inside\n");

    const { output: cluster } = await container.exec(["curl", "-s", "localhost:8080/v1/cluster"]);
    expect(cluster).toContain(env["CLUSTER_ID"] ?? '"brokers"');
    const { output: tables } = await container.exec(["cat", "/proc/net/tcp", "/proc/net/tcp6"]);
    expect(openPorts(tables)).toEqual(inside === null ? [9092] : [9092, Number(inside.split(":")[1])]);
  });

  test("locks its volume, keeps its data across a kill, reports a stalled broker, and stops cleanly on SIGTERM", async () => {
    const volume = host.newVolume();
    const lock = join(volume, "cluster.lock");
    await using first = host.start(EXAMPLE_ENV, volume);
    await first.ready();
    expect(await host.run(produce("kafka:19092"), "kept\n")).toMatchObject({ exitCode: 0 });

    const firstLock = readFileSync(lock, "utf8");
    const inUse = { exitCode: 1, output: expect.stringContaining("in use by another cluster, in another container") };
    await using rival = host.start(EXAMPLE_ENV, volume);
    expect(await rival.exited).toEqual(inUse);
    const upOnHost = [process.execPath, await vitrineEntry(), "up", "--port", "0", "--data-dir", volume];
    expect(await host.run(upOnHost)).toEqual(inUse);
    expect(readFileSync(lock, "utf8")).toBe(firstLock);

    const supervisor = Number((await first.exec(["ps", "-o", "pid=", "--ppid", "1"])).output);
    await first.stop("SIGKILL");
    expect(JSON.parse(readFileSync(lock, "utf8"))).toMatchObject({ pid: supervisor });

    const init = { VITRINE_INIT: "{topics: [{name: declared, partitions: 2}]}" };
    await using second = host.start({ ...EXAMPLE_ENV, ...init }, volume, OPEN_HTTP);
    await second.ready();
    expect((await second.exec(["vitrine", "topics", "list"])).output).toContain("declared");
    expect((await host.run(consumeInGroup("localhost:9092"))).output).toBe("kept\n");
    expect((await host.run(["curl", "-s", "kafka:8080/topics/orders/values"])).output).toContain("kept");
    expect((await host.run(["curl", "-s", "kafka:8081/subjects"])).output.trim()).toBe("[]");
    expect((await host.run(["curl", "-s", `${CONTAINER_IP}:8080/topics`])).output).toContain("wrong-host");

    // Without --url or --data-dir, commands find the cluster from the image's working directory.
    expect(await second.exec(["vitrine", "produce", "declared"], "typed\n")).toMatchObject({ exitCode: 0 });
    expect((await host.run(["curl", "-s", "kafka:8080/topics/declared/values"])).output).toContain("typed");
    const status = await second.exec(["vitrine", "status", "--json"]);
    const { pid } = (JSON.parse(status.output) as { brokers: { pid: number }[] }).brokers[0]!;
    await second.exec(["kill", "-STOP", String(pid)]);
    expect(await second.healthCheck()).toEqual({ exitCode: 1, output: expect.stringContaining("unhealthy: broker 1") });
    await second.exec(["kill", "-KILL", String(pid)]);
    await waitFor(async () => (await second.healthCheck()).exitCode === 0, { what: second.output, everyMs: 500 });

    expect(await second.stop("SIGTERM")).toEqual({ exitCode: 0, output: expect.stringMatching(/Stopped\.\n$/) });
    expect(existsSync(lock)).toBe(false);
  });

  test("VITRINE_SECURE secures the published listener, and the health check uses TLS", async () => {
    const volume = host.newVolume();
    await using container = host.start({ ...EXAMPLE_ENV, VITRINE_SECURE: "true" }, volume, ["--host", "0.0.0.0"]);
    await container.ready();
    expect(await container.healthCheck()).toEqual(HEALTHY);
    const security = join(volume, "security");
    const login = ["-F", join(security, "librdkafka.properties"), "-X", `ssl.ca.location=${security}/ca.pem`];
    for (const server of ["localhost:9092", "kafka:19092"])
      expect(await host.run([...produce(server), ...login], "secured\n")).toMatchObject({ exitCode: 0 });
    const anonymous = await host.run(["curl", "-s", "--cacert", `${security}/ca.pem`, "https://kafka:8080/topics"]);
    expect(anonymous.output).toContain('"status":401');
    expect((await container.exec(["vitrine", "consume", "orders", "--exit-at-end"])).output).toBe("secured\nsecured\n");
  });

  test("of two ZooKeeper-based brokers, the first creates its topics and opens the console, and the second exits", async () => {
    const env = {
      KAFKA_ZOOKEEPER_CONNECT: "zookeeper:2181",
      KAFKA_ADVERTISED_HOST_NAME: "kafka",
      KAFKA_CREATE_TOPICS: "parcels:4:1,depots:1:1:compact",
      VITRINE_CONSOLE: "true",
    };
    await using first = host.start({ ...env, KAFKA_BROKER_ID: "1" }, host.newVolume());
    await first.ready();
    expect((await host.run(["kcat", "-L", "-b", "kafka:9092"])).output).toContain('"parcels" with 4 partitions');
    expect((await host.run(["curl", "-s", "kafka:8080/topics/depots"])).output).toContain("compact");
    expect((await host.run(["curl", "-s", `${CONTAINER_IP}:8080/topics`])).output).toContain("wrong-host");
    await using second = host.start({ ...env, KAFKA_BROKER_ID: "2" }, host.newVolume());
    expect(await second.exited).toEqual({ exitCode: 1, output: expect.stringContaining("indicates several brokers") });
  });

  test("authenticates the users of a JAAS file and of Bitnami's variables, and enforces AclAuthorizer", async () => {
    const volume = host.newVolume();
    const module = "org.apache.kafka.common.security.plain.PlainLoginModule";
    writeFileSync(join(volume, "jaas.conf"), `KafkaServer { ${module} required user_ann="a" user_eve="e"; };`);
    const env = {
      KAFKA_CFG_ADVERTISED_LISTENERS: "SASL_PLAINTEXT://kafka:9092",
      KAFKA_CFG_AUTHORIZER_CLASS_NAME: "kafka.security.authorizer.AclAuthorizer",
      KAFKA_CFG_SUPER_USERS: "User:ann;User:bob",
      KAFKA_CLIENT_USERS: "bob,joe",
      KAFKA_CLIENT_PASSWORDS: "bob-password,joe-password",
      KAFKA_OPTS: "-Djava.security.auth.login.config=/var/lib/kafka/data/jaas.conf",
    };
    await using container = host.start(env, volume);
    await container.ready();
    const send = (mechanism: string, user: string, password: string) => {
      const login = [
        "security.protocol=SASL_PLAINTEXT",
        `sasl.mechanism=${mechanism}`,
        `sasl.username=${user}`,
        `sasl.password=${password}`,
      ];
      return host.run([...produce("kafka:9092"), ...login.flatMap((setting) => ["-X", setting])], "one\n");
    };
    expect(await send("PLAIN", "ann", "a")).toMatchObject({ exitCode: 0 });
    expect(await send("SCRAM-SHA-512", "bob", "bob-password")).toMatchObject({ exitCode: 0 });
    expect((await send("PLAIN", "eve", "e")).output).toContain("authorization failed");
    expect((await send("SCRAM-SHA-256", "joe", "joe-password")).output).toContain("authorization failed");
  });

  test("edited start scripts configure the broker, print Kafka's ready lines, and stop it cleanly behind a shell", async () => {
    const scripts = `${host.imageRoot}/etc/confluent/docker`;
    const command = `
      sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' ${scripts}/configure
      echo 'kafka-storage format -g -t formatted-id -S "SCRAM-SHA-512=[name=app,password=app-secret]"' >> ${scripts}/configure
      echo '' > ${scripts}/ensure
      printf 'node.id=6\\r\\nlog.dirs=/var/lib/kafka/data/other' >> ${host.imageRoot}/etc/kafka/kafka.properties
      sed -i 's/launch$/launch --override node.id=7/' ${scripts}/run
      ${scripts}/run &
      wait`;
    const volume = host.newVolume();
    await using container = host.start({ KAFKA_NODE_ID: "5" }, volume, ["sh", "-ec", command]);
    await container.ready();
    for (const { ready } of REPLAYS)
      if (ready instanceof RegExp) await waitFor(() => ready.test(container.output()), { what: container.output });
    expect((await host.run(["kcat", "-L", "-b", "localhost:9092"])).output).toContain("broker 7 at localhost:9092");
    expect(await container.healthCheck()).toEqual(HEALTHY);
    expect(readFileSync(join(volume, "other/cluster.json"), "utf8")).toContain("formatted-id");
    expect((await container.exec(["curl", "-s", "localhost:8080/v1/users"])).output).toContain('"app"');
    expect((await container.exec(["start-kafka.sh"])).output).toContain("a broker is already running");

    const orphan = Number((await container.exec(["sh", "-c", "sleep 0.1 & echo $!"])).output);
    const isReaped = async () => (await container.exec(["test", "-e", `/proc/${orphan}`])).exitCode === 1;
    await waitFor(isReaped, { what: "the orphan to be reaped" });
    expect(await container.stop("SIGTERM")).toEqual({ exitCode: 143, output: expect.stringMatching(/Stopped\.\n$/) });
  });

  test("rejects a TLS listener without a certificate, and a volume with Apache Kafka's data", async () => {
    const volume = host.newVolume();
    expect(await host.start({ KAFKA_LISTENERS: "SSL://:9093" }, volume).exited).toEqual({
      exitCode: 1,
      output: expect.stringMatching(/listener SSL: .*ssl\.keystore/),
    });
    writeFileSync(join(volume, "meta.properties"), "node.id=1\n");
    expect(await host.start({}, volume).exited).toEqual({
      exitCode: 1,
      output: expect.stringContaining("/var/lib/kafka/data contains Apache Kafka data"),
    });
  });
});
