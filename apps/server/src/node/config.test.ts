import { expect, test } from "vitest";
import { environmentSettings, parseNodeConfig, secretFrom } from "./config.ts";

const settings = {
  "cluster.id": "abc",
  "node.id": 2,
  "process.roles": "broker,controller",
  "controller.quorum.voters": "1@127.0.0.1:9192,2@[::1]:9193",
  listeners: "CLIENT://127.0.0.1:9093,PEER://[::1]:9193,HTTP://127.0.0.1:8093",
  "log.dirs": "/d/broker-2",
  "vitrine.cluster.secret.file": "/d/cluster.json",
};
const read = (changes: Record<string, unknown>, env = {}) =>
  parseNodeConfig(JSON.stringify({ ...settings, ...changes }), env, "broker.json");
const message = (changes: Record<string, unknown>) => {
  const result = read(changes);
  return result.ok ? "" : result.message;
};

test("the file sets roles, quorum, listeners and directory, and bound addresses are advertised by default", () => {
  const result = read({});
  if (!result.ok) throw new Error(result.message);
  const client = { name: "CLIENT", host: "127.0.0.1", port: 9093 };
  const peer = { host: "::1", port: 9193 };
  const http = { host: "127.0.0.1", port: 8093 };
  expect(result.config).toMatchObject({
    nodeId: 2,
    roles: { broker: true, controller: true },
    voters: [
      { nodeId: 1, host: "127.0.0.1", port: 9192 },
      { nodeId: 2, ...peer },
    ],
    listen: { clients: [client], peer, http },
    advertised: { clients: [client], peer, http },
    rack: null,
    dataDir: "/d/broker-2",
  });
});

test("a controller without the broker role has no client listener", () => {
  const result = read({ "process.roles": "controller" });
  expect(result.ok && result.config.listen).toEqual({ clients: [], peer: { host: "::1", port: 9193 }, http: null });
});

test("advertised.listeners overrides the advertised addresses", () => {
  const result = read({ "advertised.listeners": "CLIENT://kafka.example:19093" });
  expect(result.ok && result.config.advertised.clients).toEqual([
    { name: "CLIENT", host: "kafka.example", port: 19093 },
  ]);
  expect(result.ok && result.config.advertised.peer).toEqual({ host: "::1", port: 9193 });
});

test("environment variables override the file", () => {
  const env = { VITRINE_SET_MIN_INSYNC_REPLICAS: "2", VITRINE_SET_BROKER_RACK: "r1", PATH: "/bin" };
  expect([...environmentSettings(env)]).toEqual([
    ["min.insync.replicas", "2"],
    ["broker.rack", "r1"],
  ]);
  const result = read({ "min.insync.replicas": 1 }, env);
  expect(result.ok && [result.config.rack, result.config.properties.get("min.insync.replicas")]).toEqual(["r1", "2"]);
});

test("an invalid variable's error mentions the environment", () => {
  const wrong = read({}, { VITRINE_SET_LOG_RETENTION_MS: "abc" });
  expect(wrong.ok ? "" : wrong.message).toMatch(/^broker\.json with the environment's VITRINE_SET_ variables: .*abc/);
  const inFile = read({ "log.retention.ms": "abc" }, { VITRINE_SET_BROKER_RACK: "a" });
  expect(inFile.ok ? "" : inFile.message).toMatch(/^broker\.json: .*abc/);
});

test.each([
  [{}, { VITRINE_SET_LOG_RETENTIN_MS: "5" }, "did you mean VITRINE_SET_LOG_RETENTION_MS?"],
  [
    { "vitrine.durabilty": "os" },
    {},
    "broker.json: vitrine.durabilty is not a broker setting; did you mean vitrine.durab",
  ],
  [{ "listener.name.a.ssl.client.aut": "required" }, {}, "did you mean listener.name.a.ssl.client.auth?"],
  [{ frobnicate: "1" }, {}, "remove it"],
])("the unknown setting in %j %j is rejected", (file, env, message) => {
  expect(read(file, env)).toEqual({ ok: false, message: expect.stringContaining(message) });
});

test("settings of earlier Kafka releases and of plugins are accepted", () => {
  const file = {
    "zookeeper.connect": "z",
    "confluent.balancer.enable": "false",
    "listener.name.a.max.connections": "5",
  };
  expect(read(file, { VITRINE_SET_INTER_BROKER_PROTOCOL_VERSION: "3.0", PATH: "/bin" }).ok).toBe(true);
});

test("setting values are normalized", () => {
  const result = read({
    "auto.create.topics.enable": "False",
    "log.retention.ms": " 60000 ",
    "vitrine.durability": "os",
  });
  if (!result.ok) throw new Error(result.message);
  const { properties, durability } = result.config;
  expect([properties.get("auto.create.topics.enable"), properties.get("log.retention.ms")]).toEqual(["false", "60000"]);
  expect(durability).toBe("os");
});

test("numbers and lists that the first release accepted stay valid, although Kafka rejects them", () => {
  const given = {
    "log.segment.bytes": 3_000_000_000,
    "log.retention.ms": "6e4",
    "sasl.enabled.mechanisms": "PLAIN,",
  };
  const result = read(given);
  if (!result.ok) throw new Error(result.message);
  const { properties } = result.config;
  expect(Object.keys(given).map((name) => properties.get(name))).toEqual(["3000000000", "6e4", "PLAIN,"]);
});

test.each([
  [{ "log.retention.ms": "" }, "log.retention.ms is empty; give it a value, or omit it"],
  [{ "node.id": undefined }, "node.id is missing"],
  [{ "node.id": "x" }, "node.id must be a non-negative integer, not x"],
  [{ "process.roles": "king" }, "process.roles must be broker, controller or both, not king"],
  [{ "controller.quorum.voters": "1@host" }, "controller.quorum.voters must look like 1@host:port"],
  [{ "controller.quorum.voters": "1@a:1,1@b:2" }, "controller.quorum.voters must look like 1@host:port"],
  [{ "node.id": 9 }, "node 9 is a controller but is not listed in controller.quorum.voters"],
  [{ listeners: "PEER://127.0.0.1:9193" }, "a broker needs a client listener"],
  [{ listeners: "CLIENT://127.0.0.1:9093" }, "listeners must include PEER://host:port"],
  [{ "log.dirs": "/a,/b" }, "log.dirs lists several directories"],
  [{ "log.retention.ms": "soon" }, "Invalid value soon for configuration log.retention.ms: not a number"],
  [{ "auto.create.topics.enable": "yes" }, "auto.create.topics.enable: expected true or false"],
  [{ "vitrine.http.allowed.origins": "http://a.example, *" }, "list of origins such as https://shop.example.org"],
  [{ listeners: { a: 1 } }, "listeners must be a string, a number or a boolean"],
])("%j is rejected", (changes, expected) => {
  expect(message(changes)).toContain(expected);
});

test("the error for invalid JSON names the file", () => {
  const result = parseNodeConfig("{", {}, "broker.json");
  expect(result.ok ? "" : result.message).toContain("broker.json is not valid JSON");
});

test.each([
  ['{"secret":"s3"}', "s3"],
  ["  s4\n", "s4"],
  ["", null],
  ['{"other":1}', null],
  ["{", null],
])("the secret of %j is %s", (text, secret) => {
  expect(secretFrom(text)).toBe(secret);
});
