import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createAuthority } from "@vitrine/security/certificates/issue";
import { parseProperties } from "@vitrine/core";
import { afterAll, describe, expect, test } from "vitest";
import { clientPropertiesOf, readClientProperties } from "../../src/network-engine/client-properties.ts";

const dir = mkdtempSync(join(tmpdir(), "vitrine-properties-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const { certificate } = await createAuthority("Test CA");
const JKS = join(dir, "store.jks");
writeFileSync(JKS, "feedfeed00000002", "hex");

const JAAS = "org.apache.kafka.common.security.scram.ScramLoginModule required";

describe("client.properties", () => {
  test("an empty file selects a connection without TLS or SASL", () => {
    expect(readClientProperties("# nothing\n\n! here\n")).toEqual({ ok: true, value: { auth: null, tls: null } });
  });

  test("the user and password are read from the login module, as in Kafka's tools", () => {
    const text = [
      "\uFEFFsecurity.protocol = SASL_PLAINTEXT",
      "sasl.mechanism:SCRAM-SHA-512",
      `sasl.jaas.config=${JAAS} \\`,
      '    username="alice" password="a \\\\"quoted\\\\" one";',
    ].join("\r\n");
    expect(readClientProperties(text)).toEqual({
      ok: true,
      value: { auth: { mechanism: "SCRAM-SHA-512", user: "alice", secret: 'a "quoted" one' }, tls: null },
    });
  });

  test("a comment ends with its line, and a secret may end with a backslash", () => {
    const text = [
      "# from C:\\kafka\\",
      "security.protocol=SASL_PLAINTEXT ",
      "sasl.mechanism=PLAIN",
      "ssl.key.password=ends with \\\\",
      `sasl.jaas.config=${JAAS} username=alice password=secret;`,
    ].join("\n");
    expect(parseProperties(text).get("ssl.key.password")).toBe("ends with \\");
    expect(readClientProperties(text)).toEqual({
      ok: true,
      value: { auth: { mechanism: "PLAIN", user: "alice", secret: "secret" }, tls: null },
    });
  });

  test("parsed settings are used unchanged, including multi-line values", () => {
    const settings = new Map([
      ["security.protocol", "SASL_PLAINTEXT"],
      ["sasl.mechanism", "PLAIN"],
      ["sasl.jaas.config", `${JAAS}\n  username="alice"\n  password="a \\"quoted\\" one";`],
    ]);
    expect(clientPropertiesOf(settings)).toMatchObject({
      value: { auth: { user: "alice", secret: 'a "quoted" one' } },
    });
  });

  test("a PEM truststore is read, and host name verification can be disabled", () => {
    const file = join(dir, "ca.pem");
    writeFileSync(file, certificate);
    const lines = [
      "security.protocol=ssl",
      "ssl.truststore.type=PEM",
      `ssl.truststore.location=${file}`,
      "ssl.endpoint.identification.algorithm=",
    ];
    const read = readClientProperties(lines.join("\n"));
    expect(read).toMatchObject({ ok: true, value: { auth: null, tls: { ca: certificate } } });
    expect(read.ok && read.value.tls?.checkServerIdentity?.("any", {} as never)).toBeUndefined();
    const checked = readClientProperties(lines.slice(0, 3).join("\n"));
    expect(checked.ok && Object.keys(checked.value.tls ?? {})).toEqual(["ca"]);
  });

  test.each([
    ["an unknown protocol", "security.protocol=TLS", /PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL/],
    ["Kerberos", "security.protocol=SASL_SSL", /GSSAPI is not supported; use one of PLAIN/],
    ["no password", `security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=${JAAS};`, /password="..."/],
    ["a keystore of Java", `security.protocol=SSL\nssl.keystore.location=${JKS}`, /keytool -importkeystore/],
    ["a truststore of Java", `security.protocol=SSL\nssl.truststore.location=${JKS}`, /keytool -importkeystore/],
    [
      "a file that is not there",
      "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=/none.pem",
      /none\.pem/,
    ],
  ])("%s is rejected with the fix", (_what, text, message) => {
    expect(readClientProperties(text)).toEqual({ ok: false, message: expect.stringMatching(message) });
  });
});

test("client.id is read, and its length is limited", () => {
  expect(readClientProperties("client.id=billing")).toMatchObject({ value: { clientId: "billing" } });
  expect(readClientProperties(`client.id=${"x".repeat(40_000)}`)).toMatchObject({ ok: false });
});
