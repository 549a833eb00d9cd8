import { expect, test } from "vitest";
import { parseUpOptions } from "../up/up-options.ts";
import { authenticationBypass, planSecureSettings, securesAnything } from "./secure-settings.ts";

const MAP = "listener.security.protocol.map";
const OWN = "PEER:SSL,VITRINE_INTERNAL:SSL,HTTP:SSL";
const propertiesOf = (settings: Record<string, string>) => new Map(Object.entries(settings));

function planned(settings: Record<string, string>) {
  const plan = planSecureSettings(propertiesOf(settings));
  if (!plan.ok) throw new Error(plan.message);
  return plan.value.settings;
}

test.each<[Record<string, string>, string]>([
  [{}, `CLIENT:SASL_SSL,${OWN}`],
  [{ listeners: "PLAINTEXT://:9092, other://:9093" }, `PLAINTEXT:SASL_SSL,OTHER:SASL_SSL,${OWN}`],
  [{ "advertised.listeners": "OUTSIDE://a:1" }, `OUTSIDE:SASL_SSL,${OWN}`],
  [{ listeners: "A://:1,B://:2", [MAP]: "A:PLAINTEXT,B:SSL,PEER:PLAINTEXT,HTTP:PLAINTEXT" }, `A:SASL_SSL,B:SSL,${OWN}`],
  [{ listeners: "A://:1,C://:2", "controller.listener.names": "C" }, `A:SASL_SSL,${OWN},C:SSL`],
])("no listener stays open with %j", (settings, map) => {
  expect(planned(settings)[MAP]).toBe(map);
});

test("the administrator stays a super user", () => {
  expect(planned({ "super.users": "User:root" })["super.users"]).toBe("User:admin;User:root");
});

test("the services' resources are reserved under their configured names, with the user's own", () => {
  const given = propertiesOf({ "vitrine.admin.resources": "TOPIC:audit" });
  const plan = planSecureSettings(given, propertiesOf({ "config.storage.topic": "configs" }));
  expect(plan.ok && plan.value.settings["vitrine.admin.resources"]!.split(",")).toEqual(
    expect.arrayContaining(["TOPIC:configs", "TOPIC:connect-configs", "TOPIC:_schemas", "TOPIC:audit"]),
  );
});

test.each<Record<string, string>>([
  { "authorizer.class.name": "" },
  { "vitrine.http.authentication.enable": "false" },
  { "ssl.truststore.location": "/etc/other.pem" },
  { "listener.name.peer.ssl.keystore.location": "/etc/other.pem" },
])("%j is rejected on a secured cluster", (settings) => {
  expect(() => planned(settings)).toThrow(Object.keys(settings)[0]);
});

test.each<[Record<string, string>, string[]]>([
  [{}, []],
  [{ "allow.everyone.if.no.acl.found": "TRUE" }, ["full access"]],
  [{ "super.users": "User:root;User:ANONYMOUS" }, ["may do everything"]],
  [{ [MAP]: "CLIENT:SSL" }, ["as User:ANONYMOUS"]],
  [{ [MAP]: "CLIENT:SSL", "listener.name.client.ssl.client.auth": "required" }, []],
])("the warnings for %j", (settings, texts) => {
  const warnings = texts.map((text): unknown => expect.stringContaining(text));
  expect(planSecureSettings(propertiesOf(settings))).toMatchObject({ value: { warnings } });
});

test("only TLS, authentication and ACLs count as security", () => {
  expect(securesAnything(propertiesOf({ listeners: "A://:1", [MAP]: "A:PLAINTEXT,SSL:SSL" }))).toBe(false);
  expect(securesAnything(propertiesOf({ listeners: "SASL_SSL://:1" }))).toBe(true);
  expect(securesAnything(propertiesOf({ [MAP]: "HTTP:SSL" }))).toBe(true);
});

test.each<[Record<string, string>, up: string | null, gateway: string | null]>([
  [{}, null, null],
  [{ [MAP]: "CLIENT:SASL_PLAINTEXT" }, "CLIENT", "CLIENT"],
  [{ [MAP]: "CLIENT:SASL_SSL", "vitrine.http.authentication.enable": "true" }, null, null],
  [{ listeners: "SASL_SSL://:1" }, "SASL_SSL", null],
  [{ listeners: "A://:1,B://:2", [MAP]: "A:PLAINTEXT,B:SASL_SSL" }, "B", "B"],
  [{ listeners: "A://:1", [MAP]: "A:PLAINTEXT,B:SASL_SSL" }, null, "B"],
  [{ [MAP]: "CLIENT:SSL" }, null, null],
  [{ [MAP]: "CLIENT:SSL", "listener.name.client.ssl.client.auth": "required" }, "CLIENT", "CLIENT"],
  [{ [MAP]: "CLIENT:PLAINTEXT,PEER:SSL", "ssl.client.auth": "required" }, null, null],
])("with %j, open HTTP would bypass listener %s of up and %s of a gateway", (settings, ...listeners) => {
  const messages = (["up", "gateway"] as const).map((name) => authenticationBypass(propertiesOf(settings), name));
  expect(messages.map((message) => message && /listener (\w+)/.exec(message)![1])).toEqual(listeners);
});

test("a public host needs --secure, a secured directory or --insecure, and the flags exclude each other", () => {
  const host = "0.0.0.0";
  expect(parseUpOptions({ host, secure: true }).ok).toBe(true);
  expect(parseUpOptions({ host }, () => true)).toMatchObject({ value: { secure: true } });
  expect(parseUpOptions({ host, secure: false }, () => true).ok).toBe(false);
  expect(parseUpOptions({ host, ephemeral: true }, () => true).ok).toBe(false);
  expect(parseUpOptions({ secure: true, insecure: true }).ok).toBe(false);
  expect(parseUpOptions({ tlsCert: "a", tlsKey: "b" }).ok).toBe(false);
  expect(parseUpOptions({ secure: true, tlsKey: "b" }).ok).toBe(false);
  expect(parseUpOptions({ secure: true, tlsCert: "a.p12" }).ok).toBe(true);
});
