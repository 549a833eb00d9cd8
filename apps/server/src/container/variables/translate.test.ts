import { describe, expect, test } from "vitest";
import { loadDeclared } from "../../init/load-declared.ts";
import { jaasUsers } from "../../node/security/listener-security.ts";
import type { RawUpOptions } from "../../up/up-options.ts";
import { planContainer } from "../container-plan.ts";
import { imageSettings } from "../image-settings.ts";
import { PLAIN_MODULE } from "./jaas-file.ts";
import { translateVariables } from "./translate.ts";
import type { ContainerFacts } from "./translation.ts";

type Variables = Record<string, string>;
type Given = Partial<ContainerFacts> & { files?: Variables; raw?: RawUpOptions };

function start(env: Variables, { files = {}, raw = {}, ...given }: Given = {}) {
  const readFile = (path: string) => files[path] ?? null;
  const facts = { env, hostname: "c0ffee", hasCluster: false, isSecured: false, readFile, ...given };
  const translated = translateVariables(imageSettings(env, ""), raw, facts);
  if (!translated.ok) throw new Error(translated.message);
  const { settings, options, warnings } = translated.value;
  const plan = planContainer(settings, false);
  if (!plan.ok) throw new Error(plan.message);
  const properties = Object.fromEntries(plan.value.properties);
  const usersOf = (listener: string) =>
    Object.fromEntries(jaasUsers(properties[`listener.name.${listener}.plain.sasl.jaas.config`] ?? ""));
  return { ...plan.value, properties, options, warnings: warnings.join("\n"), usersOf };
}

const SASL = {
  KAFKA_LISTENERS: "INTERNAL://:9092,OUT_SIDE://:9094",
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "INTERNAL:SASL_PLAINTEXT,OUT_SIDE:SASL_PLAINTEXT",
};

describe("Bitnami", () => {
  test("CV1 KAFKA_CFG_ variables apply, with the image's defaults and precedence", () => {
    const started = start({
      KAFKA_CFG_NODE_ID: "0",
      KAFKA_BROKER_ID: "-1",
      KAFKA_KRAFT_CLUSTER_ID: "abc",
      KAFKA_CFG_LISTENERS: "PLAINTEXT://:9092,CONTROLLER://:9093",
      KAFKA_CFG_ADVERTISED_LISTENERS: "PLAINTEXT://a:9092",
      KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://b:9092",
      KAFKA_CFG_SUPER_USERS: "User:a",
      KAFKA_SUPER_USERS: "User:b",
    });
    expect(started).toMatchObject({ nodeId: 0, clusterId: "abc", ignored: [] });
    expect(started.properties).toMatchObject({
      "advertised.listeners": "PLAINTEXT://b:9092",
      "super.users": "User:a",
      "controller.listener.names": "CONTROLLER",
    });
    expect(started.warnings).toContain("KAFKA_CFG_SUPER_USERS overrides KAFKA_SUPER_USERS.");
    expect(start({ KAFKA_CFG_ADVERTISED_LISTENERS: "PLAINTEXT://a:1" }).properties["listeners"]).toBe(
      "PLAINTEXT://:9092",
    );
    expect(start({ KAFKA_KRAFT_CLUSTER_ID: "abc" }, { hasCluster: true }).clusterId).toBeNull();
  });

  test("CV4 clients get PLAIN and SCRAM, and the inter-broker user only its own listener", () => {
    const env = {
      ...SASL,
      KAFKA_CLIENT_USERS: "ann,bob",
      KAFKA_CLIENT_PASSWORDS_FILE: "/p",
      KAFKA_INTER_BROKER_USER: "node",
      KAFKA_INTER_BROKER_PASSWORD: "a, b",
    };
    const { usersOf, options, warnings, ignored } = start(env, { files: { "/p": 'quote"and\\;short\n' } });
    expect(usersOf("out_side")).toEqual({ ann: 'quote"and\\', bob: "short" });
    expect(usersOf("internal")).toEqual({ ...usersOf("out_side"), node: "a, b" });
    expect(options.declared?.users).toMatchObject([{ name: "ann", role: null }]);
    expect(warnings).toContain("the password of bob needs at least 8 characters for SCRAM");
    expect(ignored).toEqual([]);
  });

  test("CV4 there is no default user", () => {
    const { usersOf, warnings } = start({ ...SASL, KAFKA_CFG_NODE_ID: "1" });
    expect(usersOf("internal")).toEqual({});
    expect(warnings).toContain("has no default user");
  });

  test("CV5 users without a SASL listener are reported", () => {
    const env = { KAFKA_CLIENT_PASSWORDS: "password", KAFKA_CLIENT_USERS: "ann" };
    expect(start(env).ignored).toEqual(Object.keys(env));
  });

  test("CV5 mounted certificates apply, and require client certificates", () => {
    const at = "/opt/bitnami/kafka/config/certs/kafka";
    const files = { [`${at}.keystore.pem`]: "chain", [`${at}.keystore.key`]: "key", [`${at}.truststore.pem`]: "ca" };
    const env = { KAFKA_CFG_LISTENERS: "SSL://:9092", KAFKA_TLS_TYPE: "PEM", KAFKA_TLS_B_CLIENT_AUTH: "none" };
    expect(start(env, { files }).properties).toMatchObject({
      "ssl.client.auth": "required",
      "listener.name.b.ssl.client.auth": "none",
      "ssl.keystore.key": "key",
      "ssl.keystore.certificate.chain": "chain",
      "ssl.truststore.location": `${at}.truststore.pem`,
    });
  });
});

describe("a JAAS file", () => {
  const env = { ...SASL, KAFKA_SASL_ENABLED_MECHANISMS: "PLAIN", KAFKA_OPTS: "-Djava.security.auth.login.config=/j" };
  const text = `
    KafkaServer { ${PLAIN_MODULE} required username="node" password="unused"
      // user_old="removed"
      /* user_older="removed" */ user_ann="a;b}//c"; };
    out_side.KafkaServer { ${PLAIN_MODULE} required user_bob=word; };
    Client { ${PLAIN_MODULE} required user_zookeeper="other"; };`;

  test("CV4 gives each listener the users of its section, unless it has its own setting", () => {
    const { usersOf, ignored } = start(env, { files: { "/j": text } });
    expect([usersOf("internal"), usersOf("out_side"), ignored]).toEqual([{ ann: "a;b}//c" }, { bob: "word" }, []]);
    const inline = { ...env, KAFKA_LISTENER_NAME_INTERNAL_PLAIN_SASL_JAAS_CONFIG: 'M required user_eve="e";' };
    expect(start(inline, { files: { "/j": text } }).usersOf("internal")).toEqual({ eve: "e" });
  });

  test("CV4 is needed only for PLAIN", () => {
    expect(() => start(env)).toThrow("The JAAS file /j does not exist");
    expect(start(env, { hasCluster: true }).warnings).toContain("its users cannot authenticate");
    expect(start({ KAFKA_OPTS: env.KAFKA_OPTS }).ignored).toEqual(["KAFKA_OPTS"]);
  });

  test.each([
    ["Client { M required; };", "no section for listener INTERNAL"],
    ['KafkaServer {\n M required user_a="secret; };', "invalid at line 2"],
    ['KafkaServer { M required user_a="secret" };', "invalid at line 1"],
    [`KafkaServer { M required user_a="\${secret}"; };`, "does not substitute system properties"],
  ])("CV4 %j is rejected", (invalid, message) => {
    expect(() => start(env, { files: { "/j": invalid } })).toThrow(new RegExp(`^(?!.*secret).*${message}`));
  });
});

describe("wurstmeister", () => {
  test.each<[Variables, string, string]>([
    [{ KAFKA_ADVERTISED_HOST_NAME: "a" }, ":9092", "a:9092"],
    [{ KAFKA_ADVERTISED_HOST_NAME: "a", KAFKA_ADVERTISED_PORT: "1" }, ":9092", "a:1"],
    [{ KAFKA_ADVERTISED_HOST_NAME: "a", KAFKA_PORT: "tcp://10.0.0.1:1" }, ":9092", "a:9092"],
    [{ KAFKA_ADVERTISED_HOST_NAME: "a", KAFKA_LISTENERS: "PLAINTEXT://:2" }, ":2", "a:2"],
    [{ KAFKA_ADVERTISED_HOST_NAME: "a", KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://b:3" }, ":3", "b:3"],
    [{ KAFKA_PORT: "4" }, ":4", "localhost:4"],
  ])("CV3 %j binds %s and advertises %s", (env, bound, advertised) => {
    expect(start(env).properties).toEqual({
      listeners: `PLAINTEXT://${bound}`,
      "advertised.listeners": `PLAINTEXT://${advertised}`,
    });
  });

  test("CV3 --advertised-host takes precedence", () => {
    const { properties } = start({ KAFKA_ADVERTISED_HOST_NAME: "a" }, { raw: { advertisedHost: "b" } });
    expect(properties["advertised.listeners"]).toBe("PLAINTEXT://b:9092");
  });

  test.each<Variables>([
    { KAFKA_CREATE_TOPICS: "a:4:1,b:1:1:compact" },
    { KAFKA_CREATE_TOPICS: '"a:4:3, b:1:1 --config=cleanup.policy=compact,a:1:1,"' },
    { KAFKA_CREATE_TOPICS: "a:4:1\nb:1:1:compact\n", KAFKA_CREATE_TOPICS_SEPARATOR: "$'\\n'" },
    { KAFKA_CREATE_TOPICS: "a:4:1 b:1:1:compact", KAFKA_CREATE_TOPICS_SEPARATOR: " " },
  ])("CV6 %j declares two topics", (env) => {
    expect(start(env).options.declared?.topics).toMatchObject([
      { name: "a", partitions: 4, replication: 1, config: [] },
      { name: "b", config: [["cleanup.policy", "compact"]] },
    ]);
  });

  test("CV6 an invalid entry is reported, and --topic takes precedence", async () => {
    const { options, warnings } = start({ KAFKA_CREATE_TOPICS: "a:4:1,b:x,c:1:1:tidy" }, { raw: { topic: ["a:2"] } });
    expect(warnings).toMatch(/entry b:x: .*\n.*entry c:1:1:tidy: .*The topic is not created/);
    expect(await loadDeclared(options)).toMatchObject({ value: { topics: [{ name: "a", partitions: 2 }] } });
  });
});

describe("ZooKeeper", () => {
  const ZOOKEEPER = { KAFKA_ZOOKEEPER_CONNECT: "zookeeper:2181" };

  test.each(["", "-1", "0", "1", "10", "101", "1001"])("CV7 broker ID %j starts with a warning", (id) => {
    const env = { ...ZOOKEEPER, KAFKA_BROKER_ID: id, KAFKA_ADVERTISED_HOST_NAME: "kafka1" };
    expect(start(env).warnings).toContain("This broker is a cluster of its own");
  });

  test.each<Variables>([
    { KAFKA_BROKER_ID: "2" },
    { KAFKA_CFG_BROKER_ID: "102" },
    { KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "3" },
    { KAFKA_CREATE_TOPICS: "a:1:2" },
    { KAFKA_ADVERTISED_HOST_NAME: "kafka-2" },
    { BROKER_ID_COMMAND: "hostname" },
  ])("CV7 %j needs the override or existing data", (signal) => {
    const env = { ...ZOOKEEPER, ...signal };
    expect(() => start(env)).toThrow(/several brokers.*KAFKA_CONTROLLER_QUORUM_VOTERS.*VITRINE_SINGLE_BROKER=true/s);
    expect(start(signal).warnings).toContain("This broker is a cluster of its own");
    expect(start(env, { hasCluster: true }).warnings).toContain("several brokers");
    const { warnings, properties } = start({ ...env, VITRINE_SINGLE_BROKER: "true" });
    expect(warnings).not.toContain("several brokers");
    expect(properties["offsets.topic.replication.factor"] ?? "1").toBe("1");
  });

  test("CV7 a node of a dynamic quorum needs the override or existing data if it lists another host", () => {
    const env = { KAFKA_NODE_ID: "2", KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: "kafka-1:9093" };
    expect(() => start(env)).toThrow(/several brokers.*KAFKA_CONTROLLER_QUORUM_VOTERS.*VITRINE_SINGLE_BROKER=true/s);
    for (const started of [
      start(env, { hasCluster: true }),
      start(env, { hostname: "kafka-1" }),
      start({ ...env, KAFKA_NODE_ID: "1" }),
      start({ ...env, KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://kafka-1:9092" }),
      start({ ...env, KAFKA_LISTENERS: "PLAINTEXT://:9092,CONTROLLER://kafka-1:9093" }),
      start({ ...env, KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: "localhost:9093" }),
    ])
      expect(started.warnings).toContain("This broker is a cluster of its own");
    expect(start({ ...env, VITRINE_SINGLE_BROKER: "true" }).warnings).toBe("");
  });

  test("CV5 AclAuthorizer enforces ACLs", () => {
    const { properties } = start({ KAFKA_AUTHORIZER_CLASS_NAME: "kafka.security.authorizer.AclAuthorizer" });
    expect(properties["authorizer.class.name"]).toMatch(/\.StandardAuthorizer$/);
  });
});

test("CV8 VITRINE_CONSOLE opens HTTP for the container's names", () => {
  const env = { VITRINE_CONSOLE: "true", KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://kafka:9092" };
  const opened = { host: "0.0.0.0", allowedHost: ["localhost", "c0ffee", "kafka"] };
  expect(start(env, { raw: { host: "127.0.0.1" } }).options).toEqual({ ...opened, insecure: true });
  expect(start(env, { isSecured: true }).options).toEqual(opened);
  const onIpv6 = start(env, { raw: { advertisedHost: "2001:db8::1" } });
  expect(onIpv6.options.allowedHost).toEqual(["localhost", "c0ffee", "[2001:db8::1]", "kafka"]);
  expect(start({ ...env, VITRINE_CONSOLE: "false" }).options).toEqual({});
});

test.each<[Variables, string]>([
  [{ ...SASL, VITRINE_CONSOLE: "true" }, "would open the HTTP API without"],
  [{ VITRINE_SET_LISTENERS: "SASL_PLAINTEXT://:9092", VITRINE_CONSOLE: "true" }, "would open the HTTP API without"],
  [{ VITRINE_CONSOLE: "on" }, "VITRINE_CONSOLE must be true or false, not on"],
  [{ ALLOW_PLAINTEXT_LISTENER: "no" }, "listener PLAINTEXT uses PLAINTEXT"],
  [{ KAFKA_AUTHORIZER_CLASS_NAME: "com.example.AclAuthorizer" }, "is not supported"],
  [{ ...SASL, KAFKA_CLIENT_USERS: "ann" }, "KAFKA_CLIENT_PASSWORDS must have one password for each of ann"],
  [{ KAFKA_ADVERTISED_LISTENERS: "A://_{HOSTNAME_COMMAND}:1" }, "uses HOSTNAME_COMMAND, which Vitrine does not run"],
])("CV5 %j is rejected", (env, message) => {
  expect(() => start(env)).toThrow(message);
});
