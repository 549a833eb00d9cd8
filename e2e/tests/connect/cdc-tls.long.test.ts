/** The PostgreSQL CDC source's TLS modes, against a server whose users may connect only with TLS, or only without. */
import { execFileSync } from "node:child_process";
import { chmodSync, chownSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startSourceServer } from "../../references/comparisons/cdc/capture.ts";
import { CdcDatabase, nextChanges } from "../../fixtures/connect/cdc-database.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import type { OtherServer } from "../../fixtures/connect/other-servers.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

const ACCESS = `
host all vitrine 127.0.0.1/32 trust
hostssl all encrypted 127.0.0.1/32 trust
hostnossl all plain 127.0.0.1/32 trust
hostssl all certified 127.0.0.1/32 cert
`;

withProgram("postgres", (program) =>
  describeWith(installed("openssl"), "CDC over TLS", ({ path: openssl }) => {
    let server: OtherServer;
    let db: CdcDatabase;
    let id = 0;
    const file = (name: string) => join(server.dataDir, name);
    const run = (command: string) => execFileSync(openssl, command.split(" "), { cwd: server.dataDir, stdio: "pipe" });

    function certificate(name: string, subject: string, signing = ""): void {
      const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
      run(`req -x509 ${key} -out ${name}.crt -subj /CN=${subject} -days 2${signing}`);
    }

    beforeAll(async () => {
      server = await startSourceServer(program);
      const signed = " -CA ca.crt -CAkey ca.key";
      certificate("ca", "authority");
      certificate("other", "other");
      // It names the host, not its address.
      certificate("server", "server", `${signed} -addext subjectAltName=DNS:localhost`);
      certificate("client", "certified", signed);
      run("pkcs8 -topk8 -in client.key -outform DER -out client.pk8 -passout pass:secret");
      run("pkcs12 -export -in client.crt -inkey client.key -out client.p12 -passout pass:secret");
      const { uid, gid } = statSync(server.dataDir);
      chownSync(file("server.key"), uid, gid);
      for (const name of ["ca.crt", "server.crt"]) chmodSync(file(name), 0o644);
      writeFileSync(file("data/pg_hba.conf"), ACCESS);
      const files = { ssl_cert_file: "server.crt", ssl_key_file: "server.key", ssl_ca_file: "ca.crt" };
      db = await CdcDatabase.create(
        server,
        "CREATE TABLE t (id int PRIMARY KEY)",
        ...["encrypted", "plain", "certified"].map((user) => `CREATE ROLE ${user} LOGIN SUPERUSER`),
        ...Object.entries(files).map(([setting, name]) => `ALTER SYSTEM SET ${setting} = '${file(name)}'`),
        "ALTER SYSTEM SET ssl = on",
      );
      await server.end("SIGINT");
      await server.start();
    });
    afterAll(() => server?.[Symbol.asyncDispose]());

    function start(user: string, mode: string, more: Readonly<Record<string, string>>) {
      const settings = Object.entries(more).map(([name, value]) => [
        `database.${name}`,
        value.includes(".") ? file(value) : value,
      ]);
      const own = { "database.user": user, "database.sslmode": mode, "slot.name": `tls_${(id += 1)}` };
      return db.start({ ...own, "snapshot.mode": "no_data", ...Object.fromEntries(settings) });
    }

    test.each<[string, string, Record<string, string>]>([
      ["plain", "disable", {}],
      ["plain", "allow", {}],
      ["encrypted", "allow", {}],
      ["plain", "prefer", {}],
      ["encrypted", "prefer", {}],
      ["encrypted", "require", {}],
      ["encrypted", "verify-ca", { sslrootcert: "ca.crt" }],
      ["encrypted", "verify-full", { sslrootcert: "ca.crt", hostname: "localhost" }],
      ["certified", "require", { sslcert: "client.crt", sslkey: "client.key" }],
      ["certified", "require", { sslcert: "client.crt", sslkey: "client.pk8", sslpassword: "secret" }],
      ["certified", "require", { sslkey: "client.p12", sslpassword: "secret" }],
    ])("the user %s streams with %s %j", async (user, mode, more) => {
      const task = await start(user, mode, more);
      expect(await db.changesOf(task, `INSERT INTO t VALUES (${id})`, 1, `tls_${id}`)).toEqual([`c t ${id}`]);
    });

    test.each<[string, string, Record<string, string>, RegExp]>([
      ["encrypted", "disable", {}, /pg_hba\.conf/],
      ["plain", "require", {}, /pg_hba\.conf/],
      ["encrypted", "verify-ca", { sslrootcert: "other.crt" }, /certificate/],
      ["encrypted", "verify-full", { sslrootcert: "ca.crt" }, /127\.0\.0\.1 is not in the cert's list/],
      ["certified", "require", {}, /requires a valid client certificate/],
      ["certified", "require", { sslkey: "client.pk8", sslpassword: "wrong" }, /database\.sslkey .* cannot be loaded/],
      ["encrypted", "verify-ca", { sslrootcert: "missing.crt" }, /database\.sslrootcert .* cannot be loaded/],
    ])("the user %s fails permanently with %s %j", async (user, mode, more, message) => {
      const error: unknown = await nextChanges(await start(user, mode, more), 1).catch((thrown: unknown) => thrown);
      expect(String(error)).toMatch(message);
      expect(error).not.toHaveProperty("retriable");
    });

    test("a server without TLS is read with prefer and rejected with require", async () => {
      await db.execute("ALTER SYSTEM SET ssl = off");
      await server.end("SIGINT");
      await server.start();
      await expect((await start("plain", "require", {})).next(1)).rejects.toThrow(/does not support SSL/);
      const task = await start("plain", "prefer", {});
      expect(await db.changesOf(task, `INSERT INTO t VALUES (${id})`, 1, `tls_${id}`)).toEqual([`c t ${id}`]);
    });
  }),
);
