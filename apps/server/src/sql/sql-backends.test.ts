/** Which of a SQL server's settings go where, and which backend gets which credentials. */
import { ANONYMOUS } from "@vitrine/core";
import { nodeAuthorization } from "@vitrine/security/authentication";
import { expect, onTestFinished, test, vi } from "vitest";
import type { SecuredCluster } from "../services/service-access.ts";
import { sqlBackends } from "./sql-backends.ts";
import { commandTopicOf, queryPropertiesIn } from "./sql-properties.ts";
import { anonymousPermissions } from "./sql-security.ts";

const OWN = { schemaRegistry: "https://own.test:8081", connect: "https://own.test:8083" };
const ALICE = { type: "User", name: "alice" };
const settingsOf = (settings: Record<string, string> = {}) => new Map(Object.entries(settings));
/** Its `fetch` responds with the address and the credentials of the request. */
const cluster = {
  secret: "secret",
  tls: { ca: "ca" },
  fetch: async (url: string, { headers }: RequestInit) =>
    Response.json([url, new Headers(headers).get("authorization")]),
} as unknown as SecuredCluster;

test("the cluster's own services are called as the node, on behalf of the caller", async () => {
  vi.useFakeTimers({ toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());
  const { registry, connect } = sqlBackends(settingsOf(), OWN, cluster, undefined);
  const forAlice = nodeAuthorization("secret", ALICE);
  expect(registry).toMatchObject({ url: OWN.schemaRegistry, tls: cluster.tls });
  expect([registry!.authorization!(), registry!.authorizationFor!(ALICE)]).toEqual([
    nodeAuthorization("secret"),
    forAlice,
  ]);
  expect(await (await connect!(ALICE, "/connectors", {})).json()).toEqual([`${OWN.connect}/connectors`, forAlice]);
});

test("another registry gets only its own login, and another Connect cannot be used with security", () => {
  const external = {
    "ksql.schema.registry.url": " https://other.test/sr/ ",
    "ksql.schema.registry.basic.auth.user.info": "a:b",
  };
  const { registry } = sqlBackends(settingsOf(external), OWN, cluster, undefined);
  expect([registry!.url, registry!.authorization!(), registry!.authorizationFor]).toEqual([
    "https://other.test/sr",
    `Basic ${btoa("a:b")}`,
    undefined,
  ]);
  expect(() => sqlBackends(settingsOf({ "ksql.connect.url": "http://other.test" }), OWN, cluster, undefined)).toThrow(
    "would bypass",
  );
  for (const url of ["other.test:1", "http://a:b@other.test", "http://other.test?a"])
    expect(() => sqlBackends(settingsOf({ "ksql.schema.registry.url": url }), OWN, undefined, undefined)).toThrow(
      "must be one",
    );
});

test("queries get neither the settings of the process nor those of its connections", () => {
  const names = [
    "ksql.service.id",
    "bootstrap.servers",
    "sasl.jaas.config",
    "ksql.streams.state.dir",
    "ksql.streams.commit.interval.ms",
  ];
  const settings = new Map(names.map((name) => [name, "reports "]));
  expect([...queryPropertiesIn(settings).keys()]).toEqual(names.slice(-1));
  expect([settings, settingsOf()].map(commandTopicOf)).toEqual([
    "_vitrine-sql-reports-commands",
    "_vitrine-sql-default_-commands",
  ]);
});

test("a server without authentication runs no named user's queries", async () => {
  expect((await anonymousPermissions(ANONYMOUS)).allows("DELETE", "TOPIC", "orders")).toBe(true);
  await expect(anonymousPermissions(ALICE)).rejects.toThrow("cannot check User:alice");
});
