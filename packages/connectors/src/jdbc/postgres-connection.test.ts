import { createPrivateKey } from "node:crypto";
import { once } from "node:events";
import { chownSync, statSync, writeFileSync } from "node:fs";
import { type AddressInfo, type Socket, createServer } from "node:net";
import { join } from "node:path";
import { createAuthority, issueCertificate } from "@vitrine/security/certificates/issue";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { postgresDatabase, sessionsOf, sinkTask, event } from "../../test/jdbc.ts";
import { usePostgres } from "../../test/postgres-server.ts";
import { parseConnectionUrl } from "./connection-url.ts";
import { openDatabase } from "./open-database.ts";
import { type Account, classifyPostgresError } from "./postgres-connection.ts";
import { debeziumJdbcSink } from "./sink/debezium-sink.ts";
import { jdbcSink } from "./sink/jdbc-sink.ts";

const server = usePostgres();
const READ_ONLY = "options=-c default_transaction_read_only=on";

interface Attempt extends Partial<Account> {
  readonly ports?: readonly number[];
  readonly access?: "read" | "write";
}

async function connect(parameters: string, attempt: Attempt = {}) {
  const { ports = [server.port], access = "write", user = "vitrine", password = null } = attempt;
  const url = `postgresql://${ports.map((port) => `127.0.0.1:${port}`).join()}/postgres?${parameters}`;
  const database = await openDatabase({ address: parseConnectionUrl(url), user, password }, access);
  onTestFinished(() => database.close());
  return database;
}

/** `plain`, `encrypted`, or the kind of error and its message. */
async function outcomeOf(parameters: string, attempt?: Attempt): Promise<string> {
  try {
    const database = await connect(parameters, attempt);
    const rows = await database.query("SELECT FROM pg_stat_ssl WHERE pid = pg_backend_pid() AND ssl");
    return rows.length === 0 ? "plain" : "encrypted";
  } catch (error) {
    return `${(error as { retriable?: boolean }).retriable ? "retriable" : "fatal"}: ${(error as Error).message}`;
  }
}

async function listen(onConnection: (socket: Socket) => void): Promise<number> {
  const listener = createServer(onConnection).listen(0, "127.0.0.1");
  onTestFinished(() => void listener.close());
  await once(listener, "listening");
  return (listener.address() as AddressInfo).port;
}

const ACCESS = `host all vitrine 127.0.0.1/32 trust
  host all guarded 127.0.0.1/32 password
  hostssl all encrypted 127.0.0.1/32 trust
  hostnossl all plain 127.0.0.1/32 trust
  hostssl all certified 127.0.0.1/32 cert`;

/** Sets up the users of `ACCESS`, and TLS with a certificate for `host`, if any. Returns the directory of the files. */
async function configure(host: string | null): Promise<string> {
  const roles = ["guarded", "encrypted", "plain", "certified"].map(
    (name) => `DROP ROLE IF EXISTS ${name}; CREATE ROLE ${name} LOGIN SUPERUSER PASSWORD 'secret'`,
  );
  const db = await postgresDatabase(server, roles.join(";"));
  const directory = (await db.rows("SHOW data_directory"))[0]!;
  const authority = await createAuthority("authority");
  const own = await issueCertificate(authority, { commonName: "server", hosts: host === null ? [] : [host] });
  const client = await issueCertificate(authority, { commonName: "certified", hosts: [] });
  const encryption = { type: "pkcs8", format: "pem", cipher: "aes-128-cbc", passphrase: "secret" } as const;
  const files = {
    "ca.crt": authority.certificate,
    "other.crt": (await createAuthority("other")).certificate,
    "server.crt": own.certificate,
    "server.key": own.key,
    "client.crt": client.certificate,
    "client.key": createPrivateKey(client.key).export(encryption),
    "pg_hba.conf": ACCESS,
    "postgresql.auto.conf": `ssl = ${host !== null}\nssl_ca_file = 'ca.crt'`,
  };
  const { uid, gid } = statSync(directory);
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(join(directory, name), content, { mode: 0o600 });
    chownSync(join(directory, name), uid, gid);
  }
  const loadTime = () => db.rows("SELECT pg_conf_load_time()");
  const before = await loadTime();
  await db.run("SELECT pg_reload_conf()");
  await expect.poll(loadTime).not.toEqual(before);
  return directory;
}

test.each([
  ["transient", "08006 25006 40P01 53100 55P03 55006 57P01 58030 72000"],
  ["record", "0A000 21000 22008 23505 27000 42703 44000 54000 P0001"],
  ["fatal", "28P01 3D000 42501 55000 XX000"],
])("%s errors have SQLSTATEs such as %s (IO48)", (kind, codes) => {
  for (const code of codes.split(" ")) expect(classifyPostgresError({ code, severity: "ERROR" }), code).toBe(kind);
});

test("of the client's own errors, only those of the network are transient (IO48)", () => {
  const transient = [{ code: "ECONNRESET" }, { code: "EAI_AGAIN" }, new Error("Connection terminated")];
  const fatal = [{ code: "ERR_TLS_CERT_ALTNAME_INVALID" }, { code: "CERT_HAS_EXPIRED" }, new Error("other"), {}];
  expect(transient.map(classifyPostgresError)).toEqual(transient.map(() => "transient"));
  expect(fatal.map(classifyPostgresError)).toEqual(fatal.map(() => "fatal"));
});

test("the URL's parameters configure the session, but never the text form of values (IO47)", async () => {
  const database = await connect(
    "ApplicationName=mine&currentSchema=a,b&statement_timeout=50000&lock_timeout=7" +
      "&options=-c work_mem=5MB -c timezone=Asia/Tokyo -c datestyle=German",
  );
  const settings = ["application_name", "search_path", "statement_timeout", "lock_timeout", "work_mem"];
  const sql = `SELECT ${settings.map((name) => `current_setting('${name}')`).join()}, to_timestamp(0)`;
  expect(await database.query(sql)).toEqual([["mine", "a,b", "50s", "7ms", "5MB", "1970-01-01 00:00:00+00"]]);
});

test("the URL's account overrides the settings, and a failed login is not retried", async () => {
  await configure(null);
  expect(await outcomeOf("", { user: "guarded", password: "secret" })).toBe("plain");
  expect(await outcomeOf("user=guarded&password=secret", { user: "nobody", password: "wrong" })).toBe("plain");
  expect(await outcomeOf("", { user: "guarded", password: "wrong" })).toMatch(/^fatal.*password/);
});

test("both sinks log in with connection.password", async () => {
  await configure(null);
  const db = await postgresDatabase(server, "CREATE TABLE t (id int PRIMARY KEY)");
  const [url, settings] = [`${db.url}&user=guarded`, { "connection.password": "secret" }];
  await (await sinkTask(jdbcSink, url, settings)).put(event("c", 1));
  await (await sinkTask(debeziumJdbcSink, url, settings)).put(event("c", 2));
  expect(await db.rows("TABLE t")).toEqual(["1", "2"]);
});

describe("hosts", () => {
  test.each<[string, number, "read" | "write", boolean]>([
    [READ_ONLY, 1, "write", true],
    [READ_ONLY, 2, "write", false],
    [READ_ONLY, 2, "read", true],
    ["", 2, "write", true],
    ["targetServerType=master", 1, "read", true],
    ["targetServerType=secondary", 1, "read", false],
    [`targetServerType=secondary&${READ_ONLY}`, 1, "read", true],
  ])("with %j, one of %d hosts suits a %s: %s", async (parameters, length, access, suits) => {
    const ports = Array.from({ length }, () => server.port);
    expect(await outcomeOf(`sslmode=disable&${parameters}`, { ports, access })).toMatch(
      suits ? /^plain/ : /^retriable/,
    );
    const db = await postgresDatabase(server);
    await expect.poll(() => sessionsOf(db)).toHaveLength(suits ? 1 : 0);
  });

  test("a host that is down is skipped, and is retried if no other accepts the login", async () => {
    const ports = [await listen((socket) => socket.destroy()), server.port];
    expect(await outcomeOf("sslmode=disable", { ports })).toBe("plain");
    for (const order of [ports, ports.toReversed()])
      expect(await outcomeOf("sslmode=disable", { ports: order, user: "nobody" })).toMatch(/^retriable/);
  });
});

describe("timeouts", () => {
  function useFakeTimeouts(): void {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
  }

  test.each([
    ["", 10_000],
    ["connectTimeout=2", 2_000],
  ])("with %j, a silent server is given up after %d ms", async (parameters, timeoutMs) => {
    const accepted = Promise.withResolvers<Socket>();
    const ports = [await listen((socket) => accepted.resolve(socket.resume()))];
    useFakeTimeouts();
    const outcome = outcomeOf(parameters, { ports });
    await accepted.promise;
    vi.advanceTimersByTime(timeoutMs);
    expect(await outcome).toMatch(/^retriable.*timeout/);
  });

  test.each<[string, "read" | "write", number]>([
    ["", "write", 60_000],
    ["", "read", 3_600_000],
    ["socketTimeout=5", "read", 5_000],
  ])("with %j, a %s may take %d ms", async (parameters, access, timeoutMs) => {
    const database = await connect(parameters, { access });
    useFakeTimeouts();
    const queryTaking = (elapsedMs: number) => {
      const result = database.query("SELECT 1").catch(classifyPostgresError);
      vi.advanceTimersByTime(elapsedMs);
      return result;
    };
    expect([await queryTaking(timeoutMs - 1), await queryTaking(timeoutMs)]).toEqual([[["1"]], "transient"]);
  });
});

describe("TLS", () => {
  const [PLAIN, ENCRYPTED, UNTRUSTED, NO_ENTRY] = [/^plain/, /^encrypted/, /^fatal.*cert/, /^fatal.*pg_hba/];

  async function expectOutcomes(host: string | null, outcomes: Readonly<Record<string, RegExp>>): Promise<void> {
    const directory = await configure(host);
    for (const [parameters, outcome] of Object.entries(outcomes))
      expect.soft(await outcomeOf(parameters.replaceAll("./", `${directory}/`)), parameters).toMatch(outcome);
  }

  test("only the modes prefer and allow fall back", async () => {
    await expectOutcomes(null, { "": PLAIN, "sslmode=require": /^fatal.*sslmode/ });
    await expectOutcomes("127.0.0.1", {
      "": ENCRYPTED,
      "user=plain": PLAIN,
      "sslmode=allow": PLAIN,
      "sslmode=allow&user=encrypted": ENCRYPTED,
      "sslmode=disable&user=encrypted": NO_ENTRY,
      "sslmode=require&user=plain": NO_ENTRY,
    });
  });

  test("the server's certificate is checked as libpq does, and the client can send its own", async () => {
    await expectOutcomes("127.0.0.1", {
      ssl: UNTRUSTED,
      "ssl=true": UNTRUSTED,
      "ssl=1": UNTRUSTED,
      "sslmode=require": ENCRYPTED,
      "sslmode=prefer&sslrootcert=./other.crt": ENCRYPTED,
      "sslmode=no-verify&sslrootcert=./other.crt": ENCRYPTED,
      "sslmode=require&sslrootcert=./other.crt": UNTRUSTED,
      "sslmode=verify-ca&sslrootcert=./other.crt": UNTRUSTED,
      "sslrootcert=./missing.crt": /^fatal.*sslrootcert/,
      "user=certified&sslcert=./client.crt&sslkey=./client.key&sslpassword=secret": ENCRYPTED,
    });
  });

  test("only verify-full requires that the certificate names the URL's host", async () => {
    await expectOutcomes("127.0.0.1", { "sslmode=verify-full&sslrootcert=./ca.crt": ENCRYPTED });
    await expectOutcomes("localhost", {
      "sslmode=verify-full&sslrootcert=./ca.crt": UNTRUSTED,
      "sslmode=verify-ca&sslrootcert=./ca.crt": ENCRYPTED,
    });
  });
});
