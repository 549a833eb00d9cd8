/** The options that `attach` shares with `up` and `gateway`. Every flag has another value, so none can stand in. */
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../../test/temporary-directory.ts";
import { valueOf } from "../../test/value-of.ts";
import { commandFor, quoted } from "../command-name.ts";
import { readSqlProperties, readWorkerProperties } from "../properties-file.ts";
import { parseSecureOptions } from "../secure/secure-options.ts";
import { accessOf, gatewayHttpOptions } from "../server-options.ts";
import { parseAttachOptions, type RawAttachOptions } from "./attach-options.ts";

const parse = (raw: Partial<RawAttachOptions>) =>
  valueOf(parseAttachOptions(["kafka:9092"], { host: "127.0.0.1", port: "7001", ...raw }));

test("each flag reaches its own option", () => {
  const root = temporaryDirectory({
    connect: "group.id=workers",
    sql: "ksql.service.id=reports",
    own: "ssl.protocol=x",
  });
  const [connectConfig, sqlConfig] = [join(root, "connect"), join(root, "sql")];
  const access = { allowedHost: ["A.test", "b.test"], allowOrigin: ["http://c.test:5173"], pathPrefix: "/kafka/" };
  const options = parse({ ...access, connectConfig, sqlConfig, readyFile: "ready.json" });
  expect(options).toEqual({
    host: "127.0.0.1",
    port: 7001,
    httpAccess: { allowedHosts: ["a.test", "b.test"], allowedOrigins: ["http://c.test:5173"], pathPrefix: "/kafka" },
    connectConfig,
    sqlConfig,
    clusters: [expect.anything()],
    readyFile: "ready.json",
    secure: null,
  });
  expect(gatewayHttpOptions(options, "id", { token: "token", ticket: "ticket" })).toMatchObject({
    pathPrefix: "/kafka",
    guard: {
      clusterId: "id",
      token: "token",
      tickets: ["ticket"],
      allowedHosts: ["127.0.0.1", "a.test", "b.test"],
      allowedOrigins: ["http://c.test:5173"],
    },
  });
  expect([...valueOf(readWorkerProperties(connectConfig)), ...valueOf(readSqlProperties(sqlConfig))]).toEqual([
    ["group.id", "workers"],
    ["ksql.service.id", "reports"],
  ]);
  expect(() => parse({ sqlConfig: join(root, "own") })).toThrow("ssl.protocol in");
  expect(() => parse({ connectConfig, readOnly: true })).toThrow("cannot be combined with --read-only");
});

test("a secured gateway keeps its certificates in --tls-dir", () => {
  const commandConfig = [
    join(temporaryDirectory({ client: "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512" }), "client"),
  ];
  expect(parse({ secure: true, commandConfig, tlsDir: "tls" }).secure).toEqual({
    directory: resolve("tls"),
    ownCertificate: null,
  });
});

test("only a public address without --allowed-host accepts any host name", () => {
  const hostsOf = (raw: Partial<RawAttachOptions>) => accessOf(parse({ insecure: true, ...raw })).allowedHosts;
  expect([{}, { host: "0.0.0.0" }, { host: "2001:db8::1", allowedHost: ["a.test"] }].map(hostsOf)).toEqual([
    ["127.0.0.1"],
    ["*"],
    ["[2001:db8::1]", "a.test"],
  ]);
});

test.each<[Partial<RawAttachOptions>, string]>([
  [{ host: "0.0.0.0" }, "add --secure, or add --insecure"],
  [{ tlsCa: "ca" }, "apply only with --secure"],
  [{ secure: true, insecure: true }, "cannot be combined"],
  [{ secure: true, tlsKey: "key" }, "apply only with --tls-cert"],
  [{ allowedHost: ["a.test", "b.test:80"] }, "not b.test:80"],
  [{ allowOrigin: ["http://a.test", "http://b.test/path"] }, "not http://b.test/path"],
  [{ connectConfig: "missing" }, "the Kafka Connect worker settings in missing"],
  [{ sqlConfig: "missing" }, "the SQL server settings in missing"],
])("%j is rejected", (raw, message) => {
  expect(() => parse(raw)).toThrow(message);
});

test("a certificate's files are absolute, and a secured directory stays secured unless --no-secure is given", () => {
  const files = { tlsCert: "cert", tlsKey: "key", tlsCa: "ca", tlsPasswordFile: "password" };
  const paths = { cert: resolve("cert"), key: resolve("key"), ca: resolve("ca"), passwordFile: resolve("password") };
  const cases = [
    [files, true, { secure: true, ownCertificate: paths }],
    [
      { secure: true, tlsCert: "both" },
      false,
      { ownCertificate: { cert: resolve("both"), key: resolve("both"), ca: null } },
    ],
    [{ tlsCert: false, adminPasswordFile: "admin" }, true, { ownCertificate: "none", adminPasswordFile: "admin" }],
    [{ secure: false, insecure: true }, true, { secure: false, ownCertificate: "as-before" }],
    [{}, false, { secure: null, adminPasswordFile: null }],
  ] as const;
  for (const [raw, wasSecured, expected] of cases)
    expect(valueOf(parseSecureOptions(raw, wasSecured))).toMatchObject(expected);
});

test("a suggested command quotes a directory for the shell, and omits the default one", () => {
  expect(["/srv/a-1", "my data", "it's $HOME"].map(quoted)).toEqual([
    "/srv/a-1",
    '"my data"',
    String.raw`'it'\''s $HOME'`,
  ]);
  expect(commandFor("down", "my data")).toBe(`${commandFor("down", resolve("data"))} --data-dir "my data"`);
});
