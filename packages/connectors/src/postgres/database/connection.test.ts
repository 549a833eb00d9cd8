import { X509Certificate, createPrivateKey } from "node:crypto";
import { chownSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { describe, expect, test } from "vitest";
import { READER, useDatabase } from "../../../test/cdc-database.ts";
import { type Settings, naming } from "../../../test/cdc-samples.ts";
import { RetriableError } from "../../retriable-error.ts";
import { codeOf, isTransient } from "./connection.ts";

test("a table that is dropped during a catalog query is transient, unlike other internal errors", () => {
  const messages = ["could not open relation with OID 16384", "invalid memory alloc request size 1073741824"];
  const errors = messages.map((message) => Object.assign(new Error(message), { code: "XX000" }));
  expect(errors.map(isTransient)).toEqual([true, false]);
});

test("outages and conflicts are transient, and mistakes are not", () => {
  const codes = ["08006", "53300", "57P01", "57014", "40P01", "55P03", "55006", "ECONNRESET", "EAI_AGAIN"];
  const lasting = ["22008", "28P01", "42501", "55000", "ERR_TLS_CERT_ALTNAME_INVALID", "CERT_HAS_EXPIRED"];
  expect([...codes, ...lasting].filter((code) => isTransient({ code, message: "" }))).toEqual(codes);
  const messages = ["Connection terminated unexpectedly", "timeout expired", "Client was closed and is not queryable"];
  expect([...messages, 'invalid input "timeout expired"'].filter((text) => isTransient(new Error(text)))).toEqual(
    messages,
  );
  expect([isTransient(new RetriableError("later")), codeOf(new Error("plain"))]).toEqual([true, ""]);
});

describe("on a server", () => {
  const db = useDatabase();

  test("values are text in formats that do not depend on the user's defaults", async () => {
    const defaults = [
      "timezone = 'Asia/Tokyo'",
      "datestyle = German",
      "bytea_output = escape",
      "extra_float_digits = -3",
      "standard_conforming_strings = off",
      "statement_timeout = '1h'",
      "idle_in_transaction_session_timeout = '1h'",
    ];
    await db.run(...defaults.map((setting) => `ALTER ROLE reader SET ${setting}`));
    const text = String.raw`SELECT to_timestamp(0), '1 day'::interval, 'a'::bytea, pi(), '\n',
      current_setting('statement_timeout'), current_setting('idle_in_transaction_session_timeout')`;
    const { rows } = await (await db.open(READER)).query({ text, rowMode: "array" });
    expect(rows).toEqual([["1970-01-01 00:00:00+00", "P1D", "\\x61", String(Math.PI), "\\n", "0", "0"]]);
  });

  test("closing ends every connection and prevents new ones", async () => {
    const connections = db.connections(READER);
    await Promise.all([connections.open(), connections.openReplication("stream")]);
    const names = "SELECT application_name FROM pg_stat_activity WHERE usename = 'reader' ORDER BY 1";
    expect(await db.run(names)).toEqual(["stream", "vitrine-connect"]);
    await connections.close();
    await db.untilNoRow(names);
    await expect(connections.open()).rejects.toBeInstanceOf(RetriableError);
  });

  test("each TLS mode encrypts, verifies and falls back as in libpq", async () => {
    const directory = String((await db.run("SHOW data_directory"))[0]);
    const file = (name: string, content: string | Buffer) => {
      const [path, { uid, gid }] = [join(directory, name), statSync(directory)];
      writeFileSync(path, content, { mode: 0o600 });
      chownSync(path, uid, gid);
      return path;
    };
    const [authority, stranger] = [await createAuthority("authority"), await createAuthority("stranger")];
    // It names the host, not its address.
    const own = await issueCertificate(authority, { commonName: "certified", hosts: ["localhost"] });
    const [sslcert, sslkey] = [file("server.crt", own.certificate), file("server.key", own.key)];
    const sslrootcert = file("ca.crt", stranger.certificate + "\n" + authority.certificate);
    const der = {
      sslcert: file("client.der", new X509Certificate(own.certificate).raw),
      sslkey: file(
        "client.p12.pk8",
        createPrivateKey(own.key).export({ format: "der", type: "pkcs8", cipher: "aes-128-cbc", passphrase: "secret" }),
      ),
    };
    const access = [
      "host all vitrine,reader all trust",
      "hostssl all secure all trust",
      "hostnossl all plain all trust",
      "hostssl all certified all cert",
      "host all guarded all password",
    ];
    file("pg_hba.conf", access.join("\n"));
    await db.run("CREATE USER secure; CREATE USER plain; CREATE USER certified; CREATE USER guarded PASSWORD 'secret'");
    await db.configure("ssl = on", "ssl_ca_file = 'ca.crt'");
    const cases: [user: string, sslmode: string, more: Settings, isEncryptedOrError: unknown][] = [
      ["reader", "disable", {}, false],
      ["reader", "allow", {}, false],
      ["reader", "prefer", {}, true],
      ["reader", "require", { sslrootcert: "" }, true],
      ["secure", "disable", {}, naming("pg_hba.conf")],
      ["secure", "allow", {}, true],
      ["plain", "prefer", {}, false],
      ["plain", "require", {}, naming("pg_hba.conf")],
      ["stranger", "allow", {}, naming("pg_hba.conf", "without TLS", "pg_hba.conf")],
      ["stranger", "prefer", {}, naming("pg_hba.conf", "with TLS", "pg_hba.conf")],
      ["guarded", "disable", { password: "secret" }, false],
      ["reader", "verify-ca", { sslrootcert }, true],
      ["reader", "verify-ca", {}, naming("certificate")],
      ["reader", "verify-ca", { sslrootcert: `${sslrootcert}.missing` }, naming("database.sslrootcert", ".missing")],
      ["reader", "verify-full", { sslrootcert }, naming("127.0.0.1")],
      ["reader", "verify-full", { sslrootcert, hostname: "localhost" }, true],
      ["certified", "require", { sslcert, sslkey }, true],
      ["certified", "require", { ...der, sslpassword: "secret" }, true],
      ["certified", "require", { ...der, sslpassword: "wrong" }, naming("database.sslkey")],
      ["certified", "require", { sslcert: der.sslkey }, naming("database.sslcert")],
    ];
    for (const [user, sslmode, more, expected] of cases) {
      const settings = Object.entries({ user, sslmode, ...more }).map(
        ([name, value]) => [`database.${name}`, value] as const,
      );
      const outcome = await db
        .open(Object.fromEntries(settings))
        .then(({ connection }) => "encrypted" in connection.stream, String);
      expect(outcome, settings.join(" ")).toEqual(expected);
    }
  });
});
