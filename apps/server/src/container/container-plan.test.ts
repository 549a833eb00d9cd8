import { expect, test } from "vitest";
import { planContainer } from "./container-plan.ts";
import { imageSettings, withSecretFiles } from "./image-settings.ts";

function planned(env: Record<string, string>, file = "", hasAdvertisedHost = false) {
  const plan = planContainer(imageSettings(env, file), hasAdvertisedHost);
  if (!plan.ok) throw new Error(plan.message);
  return { ...plan.value, properties: Object.fromEntries(plan.value.properties) };
}

test("variable names map to setting names as in the apache/kafka image", () => {
  const settings = imageSettings({ KAFKA_ABC_DEF: "1", KAFKA_ABC__DEF: "2", KAFKA_ABC___DEF: "3", PATH: "/bin" }, "");
  expect([...settings].map(([name, { value }]) => `${name}=${value}`)).toEqual(["abc.def=1", "abc_def=2", "abc-def=3"]);
});

test("without variables, the broker listens on 9092 and advertises localhost", () => {
  expect(planned({})).toEqual({
    dataDir: "/var/lib/kafka/data",
    clusterId: null,
    nodeId: null,
    properties: { listeners: "PLAINTEXT://:9092", "advertised.listeners": "PLAINTEXT://localhost:9092" },
    ignored: [],
  });
  expect(planned({}, "", true).properties).toEqual({ listeners: "PLAINTEXT://:9092" });
});

test("listeners default to the advertised ports", () => {
  const { properties } = planned({ KAFKA_ADVERTISED_LISTENERS: "A://kafka:29092, B://[::1]:9092" });
  expect(properties["listeners"]).toBe("A://:29092, B://:9092");
});

test("variables override the mounted file, and empty ones are unset", () => {
  const plan = planned(
    { KAFKA_NUM_PARTITIONS: "6", KAFKA_LOG_DIRS: "", KAFKA_NODE_ID: "0", CLUSTER_ID: "abc" },
    "num.partitions=3\nlog.dirs=/data\nnum.io.threads=8",
  );
  expect(plan).toMatchObject({ dataDir: "/data", nodeId: 0, clusterId: "abc", properties: { "num.partitions": "6" } });
  expect(plan.ignored).toEqual(["num.io.threads (server.properties)"]);
});

test("TLS, SASL and authorizer variables are applied, including the image's file names", () => {
  const env = {
    KAFKA_AUTHORIZER_CLASS_NAME: "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    KAFKA_SASL_ENABLED_MECHANISMS: "SCRAM-SHA-512",
    KAFKA_SSL_KEYSTORE_TYPE: "PKCS12",
    KAFKA_LISTENER_NAME_SASL__SSL_SSL_CLIENT_AUTH: "required",
  };
  expect(planned(env).ignored).toEqual([]);
  const named = withSecretFiles(imageSettings({ KAFKA_SSL_KEYSTORE_FILENAME: "kafka.p12" }, ""));
  expect(named.ok && named.value.get("ssl.keystore.location")?.value).toBe("/etc/kafka/secrets/kafka.p12");
});

test("JVM, ZooKeeper and unknown variables are reported and not passed on", () => {
  const env = { KAFKA_HEAP_OPTS: "-Xmx1G", KAFKA_JMX_PORT: "9101", KAFKA_ZOOKEEPER_CONNECT: "zookeeper:2181" };
  const { ignored, properties } = planned(env);
  expect(ignored).toEqual(Object.keys(env));
  expect(Object.keys(properties)).toEqual(["listeners", "advertised.listeners"]);
});

test.each([
  [{ KAFKA_PROCESS_ROLES: "broker" }, "KAFKA_PROCESS_ROLES is broker, but no voters are listed"],
  [{ KAFKA_CONTROLLER_QUORUM_VOTERS: "1@a:9093,2@b:9093" }, "KAFKA_NODE_ID is missing"],
  [{ KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: "a:9093,b:9093" }, "lists several controllers"],
  [{ KAFKA_NODE_ID: "2", KAFKA_CONTROLLER_QUORUM_VOTERS: "1@a:9093" }, "it must start with 2@"],
  [{ KAFKA_NODE_ID: "one" }, "KAFKA_NODE_ID must be an integer"],
  [{ KAFKA_NODE_ID: "1", KAFKA_BROKER_ID: "2" }, "KAFKA_BROKER_ID is 2, but the node ID is 1"],
  [{ KAFKA_LOG_DIRS: "/a,/b" }, "KAFKA_LOG_DIRS lists several directories"],
  [{ CLUSTER_ID: "a b" }, "CLUSTER_ID must be 1 to 64 letters"],
  [{ KAFKA_CREATE_TOPIC_POLICY_CLASS_NAME: "com.example.Policy" }, "cannot run Java plugins"],
  [{ KAFKA_CFG_ALTER_CONFIG_POLICY_CLASS_NAME: "com.example.Policy" }, "cannot run Java plugins"],
  [{ KAFKA_NUM_PARTITIONS: "many" }, "KAFKA_NUM_PARTITIONS: Invalid value many"],
])("%j is rejected", (env, message) => {
  expect(() => planned(env)).toThrow(message);
});

test("a misspelled setting is rejected, and the other variables of images and Kubernetes are not", () => {
  const planOf = (name: string) => planContainer(imageSettings({ [name]: "1" }, ""), false);
  expect(planOf("KAFKA_LOG_RETENTON_MS")).toMatchObject({ message: expect.stringContaining("mean log.retention.ms?") });
  for (const name of ["KAFKA_HEAP_OPTS", "KAFKA_SERVICE_HOST", "KAFKA_PORT_9092_TCP", "KAFKA_ZOOKEEPER_CONNECT"])
    expect(planOf(name)).toMatchObject({ value: { ignored: [name] } });
});
