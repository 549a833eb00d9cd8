import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { ANONYMOUS, INTERNAL_SERVER_NAME, NODE_PRINCIPAL } from "@vitrine/core";
import { emptyImage } from "@vitrine/metadata";
import { expect, onTestFinished, test } from "vitest";
import { parseNodeConfig } from "../config.ts";
import { jaasUsers } from "./listener-security.ts";
import { openSecurity } from "./open-security.ts";

const MAP = "listener.security.protocol.map";
const authority = await createAuthority("CA");
const issue = (commonName: string) => issueCertificate(authority, { commonName, hosts: [INTERNAL_SERVER_NAME] });
const [own, other] = await Promise.all([issue("node-1"), issue("other")]);
const BASE = {
  "cluster.id": "c",
  "node.id": "1",
  "process.roles": "broker,controller",
  "controller.quorum.voters": "1@localhost:2",
  "log.dirs": "/data",
  "vitrine.cluster.secret.file": "/secret",
  listeners: "MY_CLIENTS://example.org:1,PEER://localhost:2,HTTP://localhost:3,VITRINE_INTERNAL://localhost:4",
  [MAP]: "MY_CLIENTS:PLAINTEXT",
  "ssl.keystore.key": own.key,
  "ssl.keystore.certificate.chain": own.certificate,
  "ssl.truststore.certificates": authority.certificate,
  "sasl.enabled.mechanisms": "SCRAM-SHA-512",
};

function open(settings: Record<string, string>, env: Record<string, string> = {}) {
  const parsed = parseNodeConfig(JSON.stringify({ ...BASE, ...settings }), env, "broker.json");
  if (!parsed.ok) throw new Error(parsed.message);
  const lines: string[] = [];
  const { config } = parsed;
  const opened = openSecurity({
    config,
    secret: "s",
    logger: (_level, line) => lines.push(line),
    image: () => emptyImage("c"),
    peerGuard: { onLogin: () => {}, rejectionOf: () => null },
  });
  if (!opened.ok) throw new Error(opened.message);
  onTestFinished(opened.nodeSecurity.close);
  const { peer, clients } = opened.kafkaListeners;
  return { ...opened, config, lines, peer, client: clients[0]!.security, internal: clients[1]?.security };
}

test("without a secured listener or an authorizer, no store is loaded and the internal listener is open", () => {
  const { nodeSecurity, config, peer, internal, lines } = open({ "ssl.keystore.key": "not a key" });
  expect([nodeSecurity.certificates(), nodeSecurity.peerTls(), internal?.sasl, lines]).toEqual([[], null, null, []]);
  expect([peer.sasl?.principalOf("node-2", "::1"), config.advertised.securityProtocols]).toEqual([
    ANONYMOUS,
    undefined,
  ]);
});

test.each([
  [{ [MAP]: "MY_CLIENTS:SASL_PLAINTEXT" }, ANONYMOUS],
  [{ [MAP]: "MY_CLIENTS:PLAINTEXT,PEER:SSL" }, NODE_PRINCIPAL],
  [{ "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer" }, NODE_PRINCIPAL],
])("with %j the internal listener is secured like the peer listener", (settings, principal) => {
  const { peer, internal } = open(settings);
  expect(internal).toBe(peer);
  expect(peer.sasl?.principalOf("gateway", "::1")).toBe(principal);
});

test("overrides apply per listener and mechanism, also from variables, and protocols are advertised", () => {
  const { client, config, lines } = open(
    {
      [MAP]: "MY_CLIENTS:SASL_SSL,PEER:SSL",
      "ssl.client.auth": "required",
      "listener.name.my_clients.sasl.enabled.mechanisms": "PLAIN,GSSAPI,SCRAM-SHA-256",
    },
    { VITRINE_SET_LISTENER_NAME_MY_CLIENTS_SCRAM__SHA__256_CONNECTIONS_MAX_REAUTH_MS: "5000" },
  );
  expect([...client.sasl!.mechanisms].map(([name, { sessionMaxMs }]) => [name, sessionMaxMs])).toEqual([
    ["PLAIN", 0],
    ["SCRAM-SHA-256", 5_000],
  ]);
  expect(client.tls?.clientAuth).toBe("none");
  expect(Object.fromEntries(config.advertised.securityProtocols!)).toEqual({
    MY_CLIENTS: 3,
    PEER: 1,
    HTTP: 0,
    VITRINE_INTERNAL: 1,
  });
  expect(lines.join("\n")).toMatch(/ssl.client.auth does not apply.*\n.*ignores the SASL mechanism GSSAPI/);
});

test("credentials and replication in plaintext beyond loopback are warned about", () => {
  expect(open({ [MAP]: "MY_CLIENTS:SASL_PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN" }).lines[0]).toContain(
    "PLAIN without TLS",
  );
  expect(open({ [MAP]: "SSL:SSL", listeners: "SSL://:1,PEER://:2" }).lines[0]).toContain("plaintext listener PEER");
});

test("a controller listener in Kafka's form is the peer listener", () => {
  const settings = {
    listeners: "PLAINTEXT://:1,CTL://:2",
    "controller.listener.names": "CTL",
    [MAP]: "PLAINTEXT:PLAINTEXT,CTL:SSL",
  };
  const { nodeSecurity, config } = open(settings);
  expect(nodeSecurity.peerTls()).toMatchObject({ cert: own.certificate, servername: INTERNAL_SERVER_NAME });
  expect(config.advertised.internal).toEqual(config.advertised.peer);
});

test("dynamic settings replace a client listener's stores until they are deleted, and never the peer listener's", () => {
  const { nodeSecurity, client, peer } = open({ [MAP]: "MY_CLIENTS:SSL,PEER:SSL" });
  const stores = (name: string): [string, string][] => [
    [`listener.name.${name}.ssl.keystore.key`, other.key],
    [`listener.name.${name}.ssl.keystore.certificate.chain`, other.certificate],
  ];
  expect(nodeSecurity.storeError(new Map(stores("my_clients")))).toBeNull();
  // The key alone does not match the certificate in use.
  expect(nodeSecurity.storeError(new Map(stores("my_clients").slice(0, 1)))).toContain("listener MY_CLIENTS cannot");
  expect(client.tls?.source.options.cert).toBe(own.certificate);
  nodeSecurity.reconfigure(new Map([...stores("my_clients"), ...stores("peer")]));
  expect([client, peer].map(({ tls }) => tls?.source.options.cert)).toEqual([other.certificate, own.certificate]);
  nodeSecurity.reconfigure(new Map());
  expect(client.tls?.source.options.cert).toBe(own.certificate);
});

test.each([
  [{ [MAP]: "MY_CLIENTS:SASL_SSL", "sasl.enabled.mechanisms": "GSSAPI" }, "list at least one of PLAIN"],
  [{ [MAP]: "MY_CLIENTS:SASL_SSL", "sasl.enabled.mechanisms": "OAUTHBEARER" }, "needs sasl.oauthbearer.jwks"],
  [{ "sasl.oauthbearer.jwks.endpoint.url": "https://idp.invalid/keys" }, "expected.audience; set both"],
  [
    { [MAP]: "MY_CLIENTS:SSL", "ssl.client.auth": "required", "ssl.truststore.certificates": "" },
    "needs a trust store",
  ],
  [{ [MAP]: "MY_CLIENTS:SSL", "ssl.client.auth": "requird" }, "must be none, requested or required"],
  [{ [MAP]: "MY_CLIENTS:SSL", "ssl.principal.mapping.rules": "RULE:x" }, "mapping.rules is invalid"],
  [
    { [MAP]: "MY_CLIENTS:PLAINTEXT,HTTP:SSL", "ssl.keystore.location": "/missing.pem" },
    "listener HTTP: ssl.keystore.location /missing.pem cannot be read (ENOENT)",
  ],
  [{ [MAP]: "MY_CLIENTS:PLAINTEXT,HTTP:SASL_SSL" }, "use HTTP:SSL"],
  [{ [MAP]: "MY_CLIENTS:PLAINTEXT,VITRINE_INTERNAL:SSL" }, "the same protocol as PEER"],
  [
    {
      [MAP]: "MY_CLIENTS:PLAINTEXT,PEER:SSL",
      "ssl.keystore.key": other.key,
      "ssl.keystore.certificate.chain": other.certificate,
    },
    "needs CN=node-1",
  ],
])("an unusable setting stops the node with the fix (%#)", (settings, message) => {
  expect(() => open(settings)).toThrow(message);
});

test("SA40 JAAS users are read as Java quotes them", () => {
  const entry = String.raw`x.PlainLoginModule required password="a user_no=b" user_a="p\"; x" user_b.c = plain "user_d@e"='f';`;
  expect(Object.fromEntries(jaasUsers(entry))).toEqual({ a: 'p"; x', "b.c": "plain", "d@e": "f" });
});
