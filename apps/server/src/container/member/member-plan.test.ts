import { expect, test } from "vitest";
import { parseNodeConfig } from "../../node/config.ts";
import { authenticatesAnywhere, isSecured } from "../../node/security/protocols.ts";
import { planContainer } from "../container-plan.ts";
import { imageSettings } from "../image-settings.ts";
import { type MemberRequest, planMember } from "./member-plan.ts";

const COMBINED = {
  KAFKA_NODE_ID: "0",
  KAFKA_CONTROLLER_QUORUM_VOTERS: "0@a:9093, 1@b:9093, 2@c:9093",
  KAFKA_LISTENERS: "PLAINTEXT://:9092,CONTROLLER://:9093",
  KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://:9092",
};
const BROKER = { KAFKA_NODE_ID: "4", KAFKA_PROCESS_ROLES: "broker", KAFKA_LISTENERS: "PLAINTEXT://:9092" };
const CONTROLLER = {
  KAFKA_PROCESS_ROLES: "controller",
  KAFKA_LISTENERS: "CONTROLLER://a:9093",
  KAFKA_INTER_BROKER_LISTENER_NAME: "PLAINTEXT",
};
const SOLE = { KAFKA_CONTROLLER_QUORUM_VOTERS: "0@own:9093" };
const secret = "0123456789abcdef";
const protocols = (client: string, controller: string) => ({
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `PLAINTEXT:${client},CONTROLLER:${controller}`,
});

/** Also checks that a node accepts the configuration. */
const TLS_FOR_CLIENTS = {
  KAFKA_LISTENERS: "PLAINTEXT://:9092,SSL://:9094,CONTROLLER://:9093",
  KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://a:9092,SSL://a:9094",
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
};

function planned(env: Record<string, string>, request: Partial<MemberRequest> = {}) {
  const container = planContainer(imageSettings({ ...COMBINED, ...env }, ""), false);
  if (!container.ok) throw new Error(container.message);
  const plan = planMember({ ...container.value, raw: {}, secret: null, hostname: "own", volume: "empty", ...request });
  if (!plan.ok) throw new Error(plan.message);
  if (plan.value !== null) expect(parseNodeConfig(JSON.stringify(plan.value.node), {}, "")).toMatchObject({ ok: true });
  return plan.value;
}

test("CM1 a sole voter with both roles is a member only with a secret or a member's volume", () => {
  const replicated = { ...SOLE, KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "3" };
  expect(planned(SOLE)).toBeNull();
  expect(planned(replicated)).toBeNull();
  expect(planned(SOLE, { secret })).not.toBeNull();
  expect(planned(SOLE, { volume: planned(SOLE, { secret })!.identity })).not.toBeNull();
});

test.each([
  [{ KAFKA_NODE_ID: "" }, "KAFKA_NODE_ID is missing"],
  [{ KAFKA_NODE_ID: "7" }, "does not list node 7"],
  [{ KAFKA_PROCESS_ROLES: "broker" }, "lists node 0"],
  [{ KAFKA_PROCESS_ROLES: "broker,worker" }, "must be broker, controller or broker,controller"],
  [{ KAFKA_CONTROLLER_QUORUM_VOTERS: "0@a:9093,0@b:9093" }, "with different IDs"],
  [{ KAFKA_LISTENERS: "PLAINTEXT://:9093,CONTROLLER://:9093" }, "both use port 9093"],
  [protocols("PLAINTEXT", "SSL"), "Listener CONTROLLER cannot use SSL"],
])("CM1 %j is rejected", (env, message) => {
  expect(() => planned(env)).toThrow(message);
});

test("CM2 a volume starts only as the node that wrote it, at any address", () => {
  const volume = planned({ CLUSTER_ID: "first" })!.identity;
  const moved = { KAFKA_CONTROLLER_QUORUM_VOTERS: "2@z:1,1@y:1,0@x:1" };
  expect(planned(moved, { volume })?.identity).toEqual(volume);
  expect(() => planned({ CLUSTER_ID: "second" }, { volume })).toThrow("cluster ID first, not second");
  expect(() => planned({ KAFKA_NODE_ID: "1" }, { volume })).toThrow("node ID 0, not 1");
  expect(() => planned(CONTROLLER, { volume })).toThrow("roles broker,controller, not controller");
  expect(() => planned(SOLE, { volume })).toThrow("voters 0,1,2, not 0");
  expect(() => planned({ KAFKA_CONTROLLER_QUORUM_VOTERS: "" }, { volume })).toThrow("belongs to node 0");
  expect(() => planned({}, { volume: "single" })).toThrow("is a cluster of its own");
});

test("CM4 unauthenticated nodes agree on a secret without CLUSTER_ID", () => {
  expect(planned(BROKER)!.secret).toBe(planned(CONTROLLER)!.secret);
});

test.each([
  protocols("SASL_PLAINTEXT", "PLAINTEXT"),
  TLS_FOR_CLIENTS,
  protocols("PLAINTEXT", "SASL_PLAINTEXT"),
  { ...BROKER, ...protocols("PLAINTEXT", "SASL_PLAINTEXT") },
  { ...CONTROLLER, KAFKA_AUTHORIZER_CLASS_NAME: "org.apache.kafka.metadata.authorizer.StandardAuthorizer" },
  { KAFKA_VITRINE_HTTP_AUTHENTICATION_ENABLE: "true" },
])("CM4 CM5 %j needs a secret, which then guards the cluster's ports", (env) => {
  expect(() => planned(env)).toThrow("set VITRINE_CLUSTER_SECRET in every container");
  expect(() => planned(env, { secret: "short" })).toThrow("fewer than 16 characters");
  const plan = planned(env, { secret })!;
  expect(plan).toMatchObject({ secret, node: { "vitrine.http.authentication.enable": "false" } });
  expect(authenticatesAnywhere(new Map(Object.entries(plan.node)))).toBe(true);
  expect(isSecured(new Map(Object.entries(plan.node)))).toBe(true);
});

test("CM5 a TLS inter-broker listener is rejected", () => {
  for (const name of ["KAFKA_INTER_BROKER_LISTENER_NAME", "KAFKA_SECURITY_INTER_BROKER_PROTOCOL"])
    expect(() => planned({ ...TLS_FOR_CLIENTS, [name]: "SSL" }, { secret })).toThrow("Listener SSL cannot use SSL");
});

const advertising = (address: string) => ({ ...BROKER, KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${address}` });

test.each([
  [{}, "PLAINTEXT://own:9092,VITRINE_INTERNAL://a:8392,PEER://a:9093,HTTP://a:8092"],
  [CONTROLLER, "PEER://a:9093"],
  [advertising("d:9092"), "PEER://d:9192"],
  [advertising("localhost:29092"), "PEER://own:9192"],
  [advertising("host.docker.internal:29092"), "PEER://own:9192"],
  [{ ...advertising("10.0.0.4:9092"), KAFKA_CONTROLLER_QUORUM_VOTERS: "1@10.0.0.1:9093" }, "PEER://10.0.0.4:9192"],
  [{ ...advertising("localhost:9092"), KAFKA_CONTROLLER_QUORUM_VOTERS: "1@localhost:9093" }, "PEER://localhost:9232"],
  [{ ...BROKER, KAFKA_LISTENERS: "PLAINTEXT://d:9192,CONTROLLER://:9093" }, "PEER://d:9193"],
])("CM6 %j advertises %s", (env, expected) => {
  expect(planned(env)!.node["advertised.listeners"]).toContain(expected);
});

test("CM6 a controller listens on the port of its voter entry, unless that may be forwarded", () => {
  const at = (address: string) => planned({ KAFKA_CONTROLLER_QUORUM_VOTERS: `0@${address},1@b:9093` })!;
  expect(at("a:19093").listeners.peer.bound.port).toBe(19093);
  expect(at("10.0.0.1:19093").listeners.peer.bound.port).toBe(9093);
  expect(at("10.0.0.1:19093").warnings[0]).toContain("unless that address is forwarded");
  expect(() => at("a:9092")).toThrow("use port 9093 in controller.quorum.voters");
});

test.each([
  [{}, ["3", "2", "3"]],
  [{ KAFKA_CONTROLLER_QUORUM_VOTERS: "0@a:9093,1@b:9093" }, ["2", "1", "3"]],
  [{ KAFKA_DEFAULT_REPLICATION_FACTOR: "1" }, ["1", "1", undefined]],
  [{ KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "2" }, ["3", "1", "3"]],
  [CONTROLLER, [undefined, "1", "3"]],
  [{ ...CONTROLLER, KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "3" }, ["3", "2", "3"]],
])("CM7 %j has the replication defaults %j", (env, expected) => {
  const names = ["default.replication.factor", "min.insync.replicas", "vitrine.default.replication.factor.max"];
  expect(names.map((name) => planned(env)!.node[name])).toEqual(expected);
});
