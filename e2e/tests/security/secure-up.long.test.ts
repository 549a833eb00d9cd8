/** The life of a secured data directory, checked with curl, kcat, Kafka's tools and certificates made by openssl. */
import {
  chownSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Library from "../../../apps/vitrine/src/index.ts";
import { Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { giveUpBackup } from "../../fixtures/cluster/backups.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine, startProgram } from "../../fixtures/cluster/command-line.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { kafkaJars, SHORT_LIVED_JVM_FLAGS } from "../../fixtures/kafka/kafka-jars.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

const dir = mkdtempSync(join(tmpdir(), "vitrine-secure-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));
const { run, shell } = await commandLine(() => ({ cwd: dir }));
const ONE = ["--brokers", "1"];
const withJson = (method: string, body: object): RequestInit => ({
  method,
  headers: { "content-type": "application/json" },
  body: JSON.stringify(body),
});
const failedStart = async (...args: string[]) => {
  const { code, stderr } = await run(["up", "--port", "0", ...args]);
  expect(code).toBe(1);
  return stderr;
};

test("an existing directory is secured, stays secured, and keeps its password across a snapshot (KAFKA-17636)", async () => {
  const dataDir = join(dir, "existing");
  const oldConfig = join(dir, "old-broker.json");
  {
    await using open = await startCluster({ dataDir, args: ONE });
    await open.fetch("/topics/orders/values", { method: "POST", body: "before" });
    expect((await open.fetch("/users/admin", withJson("PUT", { password: "set-while-open" }))).status).toBe(201);
    cpSync(join(dataDir, "broker-1/broker.json"), oldConfig);
  }
  const snapshots = { VITRINE_SET_METADATA_LOG_MAX_RECORD_BYTES_BETWEEN_SNAPSHOTS: "1" };
  const env = { ...snapshots, VITRINE_ADMIN_PASSWORD: "first-password" };
  {
    await using secured = await startCluster({ dataDir, secure: true, env });
    expect(secured.security.password).toBe("first-password");
    expect((await secured.as("admin", "set-while-open").fetch("/topics")).status).toBe(401);
    expect(await (await secured.fetch("/topics/orders/values")).text()).toContain("before");
    await secured.fetch("/users/admin", withJson("PUT", { password: "second-password" }));
    const { metadata } = await secured
      .as("admin", "second-password")
      .json<{ metadata: { offset: number } }>("/cluster");
    const snapshotEnd = async () => {
      const path = "/live?view=quorum&accept=application/json";
      const { cols, rows } = await secured
        .as("admin", "second-password")
        .json<{ cols: string[]; rows: number[][] }>(path);
      return rows[0]![cols.indexOf("snapshot")]!;
    };
    await waitFor(async () => (await snapshotEnd()) >= metadata.offset, { what: "a snapshot with the new password" });
  }
  {
    await using again = await startCluster({ dataDir, args: ["--brokers", "2"], env });
    expect(again.output).toContain("This data directory is secured");
    expect(again.ready.security).not.toHaveProperty("password");
    expect((await again.as("admin", "first-password").fetch("/topics")).status).toBe(401);
    expect((await again.as("admin", "second-password").fetch("/topics")).status).toBe(200);
  }

  expect(await failedStart("--data-dir", dataDir, "--insecure")).toContain("add --no-secure");
  expect((await run(["broker", "--config", oldConfig])).stderr).toContain("belongs to a secured cluster");
  // Earlier releases accept only format 1, and their nodes read `secret`.
  const stored: unknown = JSON.parse(readFileSync(join(dataDir, "cluster.json"), "utf8"));
  expect(stored).toHaveProperty("formatVersion", 2);
  expect(stored).not.toHaveProperty("secret");

  // As root, this is `sudo vitrine reset-password` on another user's cluster.
  const security = join(dataDir, "security");
  if (process.getuid?.() === 0) chownSync(security, 1234, 1234);
  expect(await run(["reset-password", "--data-dir", dataDir])).toMatchObject({ code: 0 });
  expect(statSync(join(security, "admin.json")).uid).toBe(statSync(security).uid);
  expect(await run(["backup", "copy", "--data-dir", dataDir])).toMatchObject({ code: 0 });
  {
    await using copy = await startCluster({ dataDir: giveUpBackup(join(dir, "copy")) });
    expect((await fetch(`${copy.url}/topics`)).status).toBe(401);
    expect(await (await copy.fetch("/topics/orders/values")).text()).toContain("before");
    expect(readFileSync(join(dir, "copy/security/curl.conf"), "utf8")).toContain(copy.security.ca_file);
  }
  await using reopened = await startCluster({ dataDir, args: ["--no-secure"] });
  expect(await (await fetch(`${reopened.url}/topics/orders/values`)).text()).toContain("before");
});

test("settings alone secure the gateway and the services too", async () => {
  writeFileSync(join(dir, "root.json"), JSON.stringify({ username: "root", password: "root-password" }));
  const env = {
    VITRINE_SET_LISTENER_SECURITY_PROTOCOL_MAP: "CLIENT:SASL_PLAINTEXT",
    VITRINE_SET_SASL_ENABLED_MECHANISMS: "SCRAM-SHA-256",
    VITRINE_SET_AUTHORIZER_CLASS_NAME: "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    VITRINE_SET_SUPER_USERS: "User:root",
    VITRINE_SET_VITRINE_HTTP_AUTHENTICATION_ENABLE: "true",
    VITRINE_SET_VITRINE_ADMIN_FILE: join(dir, "root.json"),
  };
  await using cluster = await startCluster({ args: [...ONE, "--topic", "declared"], env });
  for (const url of [`${cluster.url}/topics/declared`, `${cluster.ready.schema_registry}/subjects`]) {
    expect((await fetch(url)).status).toBe(401);
    expect((await cluster.as("root", "root-password").fetch(url)).status).toBe(200);
  }
});

test("a restart cannot lose a security variable unnoticed", async () => {
  const dataDir = join(dir, "variables");
  const reserved = { VITRINE_SET_VITRINE_ADMIN_RESOURCES: "TOPIC:audit" };
  const env = { ...reserved, VITRINE_SET_VITRINE_OIDC_ALLOWED_GROUPS: "staff" };
  await (await startCluster({ dataDir, secure: true, args: ONE, env })).stop();
  expect(await failedStart("--data-dir", dataDir)).toContain(
    "VITRINE_REMOVE_SETTINGS=vitrine.admin.resources,vitrine.oidc.allowed.groups.",
  );
  const removal = { ...reserved, VITRINE_REMOVE_SETTINGS: "vitrine.oidc.allowed.groups" };
  await (await startCluster({ dataDir, env: removal })).stop();
  expect(await failedStart("--data-dir", dataDir)).toContain("VITRINE_REMOVE_SETTINGS=vitrine.admin.resources.");
  await using open = await startCluster({ dataDir, args: ["--no-secure"] });
  expect((await fetch(`${open.url}/topics`)).status).toBe(200);
  expect(existsSync(join(dataDir, "security/required-settings.json"))).toBe(false);
});

test("exec --secure gives its command the administrator's login and the CA", async () => {
  const script = `
    const { VITRINE_URL, VITRINE_USERNAME, VITRINE_PASSWORD, VITRINE_CLIENT_PROPERTIES } = process.env;
    const headers = { authorization: "Basic " + btoa(VITRINE_USERNAME + ":" + VITRINE_PASSWORD) };
    const status = async (init) => (await fetch(VITRINE_URL + "/topics/t", init)).status;
    console.log(await status({}), await status({ headers }), fs.existsSync(VITRINE_CLIENT_PROPERTIES));`;
  const command = [process.execPath, "-e", `(async () => {${script}})()`];
  expect(await run(["exec", "--secure", "--topic", "t", "--", ...command])).toMatchObject({ stdout: "401 200 true\n" });
});

test.each([1, 2])(
  "startVitrine({ secure: true }) creates users and resets them, with %i broker(s)",
  async (brokers) => {
    const library = pathToFileURL(join(dirname(await vitrineEntry()), "index.js")).href;
    const { startVitrine } = (await import(library)) as typeof Library;
    const users = [{ name: "reader", password: "reader-password", role: "viewer" as const }];
    await using vitrine = await startVitrine({ secure: true, brokers, topics: ["orders", "other"], init: { users } });
    const topicsOf = async (login: Library.VitrineLogin) => {
      const admin = new Kafka({
        brokers: vitrine.bootstrapServers.split(","),
        ssl: { ca: vitrine.security.ca },
        sasl: { mechanism: "scram-sha-512", ...login },
        connectionTimeout: 30_000,
        authenticationTimeout: 30_000,
        retry: { retries: 0 },
        logLevel: logLevel.NOTHING,
      }).admin();
      await admin.connect();
      return (await admin.listTopics().finally(() => admin.disconnect())).toSorted();
    };
    const acls = [{ resource_type: "TOPIC", resource_name: "orders", operation: "READ" }] as const;
    const billing = await vitrine.createUser("billing", { acls });
    expect(await topicsOf(billing)).toEqual(["orders"]);

    await vitrine.reset();
    await expect(topicsOf(billing)).rejects.toThrow(/authentication failed/i);
    expect(await topicsOf(await vitrine.createUser("billing"))).toEqual([]);
    for (const login of [vitrine.security, { username: "reader", password: "reader-password" }])
      expect(await topicsOf(login)).toEqual(["orders", "other"]);
  },
);

describe("a cluster with a dedicated controller", () => {
  let cluster: RunningCluster;
  beforeAll(async () => {
    writeFileSync(join(dir, "password.txt"), `a "b" \\c $d=é€;#\n`);
    const args = [...ONE, "--controllers", "1", "--admin-password-file", join(dir, "password.txt")];
    const env = { VITRINE_SET_LISTENER_SECURITY_PROTOCOL_MAP: "CLIENT:PLAINTEXT" };
    cluster = await startCluster({ secure: true, args, env });
  });
  afterAll(() => cluster?.stop());

  describeWith(kafkaJars(), "the printed commands", ({ classPath }) => {
    test("work with curl, kcat and Kafka's tools, for a password that needs quoting and a plaintext listener", async () => {
      expect(cluster.output).toContain("Listener CLIENT uses SASL_SSL");
      const lines = cluster.output.match(/^ {4}(?:curl|kcat|kafka-topics\.sh) (?!.*kill).*$/gm)!;
      const java = `java ${SHORT_LIVED_JVM_FLAGS.join(" ")} -cp '${classPath}' org.apache.kafka.tools.TopicCommand`;
      const outputs: string[] = [];
      for (const line of lines) {
        const { code, stdout, stderr } = await shell(line.replace("kafka-topics.sh", java), dir);
        expect(code, stderr).toBe(0);
        outputs.push(stdout);
      }
      const expected = ['"first_offset":0', '"value":"hello"', 'topic "orders"', "orders\n"];
      expect(outputs).toEqual(expected.map((text) => expect.stringContaining(text)));
    });
  });

  test("a restarted broker and a restarted gateway stay secured", async () => {
    expect((await cluster.fetch("/brokers/1/restart", { method: "POST" })).status).toBe(200);
    const lock = JSON.parse(readFileSync(join(cluster.dataDir, "cluster.lock"), "utf8")) as {
      processes: { pid: number }[];
    };
    process.kill(lock.processes.at(-1)!.pid, "SIGKILL");
    await waitFor(() => cluster.output.includes("gateway restarted"), { what: "the gateway to restart" });
    await waitFor(async () => (await cluster.fetch("/topics/t/values", { method: "POST", body: "x" })).ok, {
      what: "a write through the new gateway",
    });
    expect((await fetch(`${cluster.url}/topics`)).status).toBe(401);
    expect(cluster.output).not.toContain("ticket=");
  });
});

describeWith(installed("openssl"), "the user's own certificate", () => {
  const KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30";
  const issue = (name: string, issuer: string, extensions: string) =>
    `openssl req -x509 ${KEY} -keyout ${name}.key -out ${name}.crt -subj /CN=${name} ` +
    `-CA ${issuer}.crt -CAkey ${issuer}.key ${extensions}`;
  const SERVER = "-addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:localhost";

  test("is validated, served to clients, reloaded and remembered", async () => {
    const result = await shell(
      [
        `openssl req -x509 ${KEY} -keyout root.key -out root.crt -subj /CN=root`,
        issue("middle", "root", ""),
        ...["first", "second"].flatMap((name) => [issue(name, "middle", SERVER), `cat middle.crt >> ${name}.crt`]),
      ].join("\n"),
      dir,
    );
    expect(result.code, result.stderr).toBe(0);
    const dataDir = join(dir, "own");
    const [cert, key, ca] = ["first.crt", "first.key", "root.crt"].map((name) => join(dir, name)) as [
      string,
      string,
      string,
    ];
    const own = ["--secure", "--tls-cert", cert, "--tls-key", key];
    const named = ["--advertised-host", "localhost"];
    const rejected = (...args: string[]) => failedStart("--data-dir", dataDir, ...args);
    expect(await rejected(...own, "--tls-ca", ca)).toContain("is not valid for 127.0.0.1");
    expect(await rejected(...own, ...named)).toContain("pass its root certificate with --tls-ca");
    expect(await rejected(...own, "--tls-key", join(dir, "second.key"))).toContain("does not match the key");

    const subjectAt = async (address: string) => {
      const args = ["s_client", "-connect", address, "-CAfile", ca, "-verify_return_error", "-brief"];
      const client = startProgram("openssl", args);
      client.child.stdin.end();
      return /Peer certificate: CN ?= ?(\w+)/.exec((await client.finished).stderr)?.[1];
    };
    {
      await using cluster = await startCluster({ dataDir, args: [...ONE, ...own, "--tls-ca", ca, ...named] });
      const { gateway, brokers, schema_registry: registry } = cluster.ready;
      expect(gateway).toMatch(/^https:\/\/localhost:/);
      expect((await cluster.fetch("/services/schema_registry/subjects")).status).toBe(200);
      const addresses = [brokers[0]!.kafka, ...[gateway, brokers[0]!.http, registry].map((url) => new URL(url).host)];
      for (const address of addresses) expect(await subjectAt(address), address).toBe("first");
      renameSync(join(dir, "second.key"), key);
      renameSync(join(dir, "second.crt"), cert);
      for (const address of addresses)
        await waitFor(async () => (await subjectAt(address)) === "second", { what: address, everyMs: 250 });
    }
    await using again = await startCluster({ dataDir, args: named });
    expect(await subjectAt(new URL(again.url).host)).toBe("second");
    expect((await again.fetch("/topics")).status).toBe(200);
  });
});
