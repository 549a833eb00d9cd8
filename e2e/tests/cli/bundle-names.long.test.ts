/** A load balancer's name is added to a bundle of release 0.5.0 and removed, while its hosts run. Needs Linux. */
import { randomInt, X509Certificate } from "node:crypto";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { isIP } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkServerIdentity } from "node:tls";
import { issueCertificate } from "@vitrine/security/certificates/issue";
import { afterAll, beforeAll, expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine, type Started, startProgram } from "../../fixtures/cluster/command-line.ts";
import { earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { bundlePort } from "../../fixtures/system/free-ports.ts";

const TIMEOUT = { timeout: 300_000 };
const SLOWLY = { everyMs: 250, timeoutMs: 120_000 };
const root = mkdtempSync(join(tmpdir(), "vitrine-names-"));
const { run } = await commandLine(() => ({ cwd: root }));
const SUBNET = `127.${randomInt(1, 255)}.${randomInt(255)}`;
const [A, B, C, ADDED, BALANCER] = [1, 2, 3, 4, 100].map((last) => `${SUBNET}.${last}`) as [
  string,
  string,
  string,
  string,
  string,
];
const PORT = bundlePort();
/** The gateway, Schema Registry and the broker. */
const PORTS = [PORT, PORT + 1, PORT + 12];
const running = new Map<string, Started>();
const read = (path: string) => readFileSync(join(root, path), "utf8");
const install = (host: string, name = "") =>
  cpSync(join(root, "bundle", host, name), join(root, host, name), { recursive: true });

async function succeed(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(args);
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

async function startHost(entry: string, host: string): Promise<void> {
  const started = startProgram(process.execPath, [entry, "host", join(root, host)]);
  running.set(host, started);
  await waitFor(() => started.stdout().includes("The host is ready"), { what: host, ...SLOWLY });
}

async function stopHost(host: string): Promise<void> {
  running.get(host)!.child.kill("SIGTERM");
  await running.get(host)!.finished;
}

/** A page's request, as a TCP load balancer at `name` passes it on. Returns the status and body, or the TLS error. */
function through(name: string, host: string, port = PORT, verifiedName = name): Promise<string> {
  const headers = { host: `${name}:${port}`, origin: `https://${name}:${port}` };
  const auth = `admin:${JSON.parse(read("bundle/operator/security/admin.json")).password}`;
  const tls = { ca: read("bundle/operator/security/ca.pem"), servername: isIP(verifiedName) ? "" : verifiedName };
  const path = port === PORT + 1 ? "/subjects" : "/v1/brokers";
  return new Promise((resolve) => {
    const options = { host, port, path, headers, auth, agent: false, ...tls };
    request({ ...options, checkServerIdentity: (_, found) => checkServerIdentity(verifiedName, found) }, (response) => {
      void response.toArray().then((chunks) => resolve(`${response.statusCode} ${chunks.join("")}`));
    })
      .on("error", (error: NodeJS.ErrnoException) => resolve(error.code!))
      .end();
  });
}

async function untilAll(expected: RegExp, hosts: string[], send: (host: string, port: number) => Promise<string>) {
  for (const host of hosts)
    for (const port of PORTS)
      await expect.poll(() => send(host, port), { timeout: 30_000, message: `${host}:${port}` }).toMatch(expected);
}

interface HostStatus {
  readonly certificates: readonly { subject: string; expires: string; days_left: number }[];
  readonly certificate_errors: readonly string[];
}

const STATUS = ["status", "--data-dir", "bundle/operator"];
const linesOfHosts = (status: string) => status.match(/(?<=Expires {4}).*host .*/g);
const expiryIn = (path: string) => new X509Certificate(read(path)).validToDate.toISOString();

afterAll(async () => {
  await Promise.all([...running.keys()].map(stopHost));
  rmSync(root, { recursive: true, force: true, maxRetries: 20 });
}, TIMEOUT.timeout);

const prerequisite = process.platform === "linux" ? earlierRelease("0.5.0") : { ok: false as const, reason: "Linux" };

describeWith(prerequisite, "the names and certificates of a bundle of 0.5.0", ({ entry: earlier }) => {
  beforeAll(async () => {
    const hosts = [A, B, C].flatMap((host) => ["--host", host]);
    const args = ["bundle", ...hosts, "--allowed-host", "old.test", "--port", String(PORT), "--out", "bundle"];
    expect((await startProgram(process.execPath, [earlier, ...args], { cwd: root }).finished).code).toBe(0);
    for (const host of [A, B, C]) install(host);
    const current = await vitrineEntry();
    await Promise.all([A, B, C].map((host) => startHost(current, host)));
  }, TIMEOUT.timeout);

  test("HS18 the printed steps add a name and an address, and no request fails meanwhile", TIMEOUT, async () => {
    expect(await through("lb.test", A)).toBe("ERR_TLS_CERT_ALTNAME_INVALID");
    const advice = /`vitrine (bundle [^`]+)`/.exec(await through("lb.test", A, PORT, A))![1]!;
    const [responses, done] = [new Set<string>(), new AbortController()];
    const load = (async () => {
      while (!done.signal.aborted)
        for (const host of [A, B, C]) responses.add((await through("old.test", host)).slice(0, 3));
    })();
    const command = advice.replace("BUNDLE", "bundle").replace("NAME", "lb.test").split(" ");
    const printed = await succeed(...command, "--allowed-host", BALANCER);
    const check = /`.*vitrine (status [^`]+)`/.exec(printed)![1]!.split(" ");
    install(A, "security");
    await untilAll(/^200 /, [A], (host, port) => through("lb.test", host, port));
    const lacking = linesOfHosts(await succeed(...check))!.map((line) => line.includes(`lacks lb.test, ${BALANCER}`));
    expect(lacking).toEqual([false, true, true]);

    for (const host of [B, C]) install(host, "security");
    for (const name of ["lb.test", BALANCER, "old.test"])
      await untilAll(/^200 /, [A, B, C], (host, port) => through(name, host, port));
    done.abort();
    await load;
    expect([...responses]).toEqual(["200"]);
    expect(await succeed(...check)).not.toContain("lacks");
  });

  test("HS18 a removed name is rejected, although the hosts' own settings have it", TIMEOUT, async () => {
    await succeed("bundle", "--out", "bundle", "--remove-allowed-host", "old.test");
    expect(linesOfHosts(await succeed(...STATUS))![0]).toContain("still has old.test");
    for (const host of [A, B, C]) install(host, "security");
    await untilAll(/ALTNAME_INVALID/, [A, B, C], (host, port) => through("old.test", host, port));
    await untilAll(/^421 /, [A, B, C], (host, port) => through("old.test", host, port, host));
    expect(read(`${A}/gateway.json`)).toContain("old.test");
  });

  test("a renewal, an added host and a backup from a host keep the names", TIMEOUT, async () => {
    await succeed("bundle", "--out", "bundle");
    await succeed("bundle", "--out", "bundle", "--add-host", ADDED);
    install(A, "security");
    install(ADDED);
    await startHost(await vitrineEntry(), ADDED);
    await untilAll(/^200 /, [A, ADDED], (host, port) => through("lb.test", host, port));
    await succeed("backup", "backup", "--data-dir", A);
    expect(JSON.parse(read("backup/operator/bundle.json")).allowedHosts).toEqual(["lb.test", BALANCER]);
  });

  test("status shows what each host serves, not what the bundle holds", TIMEOUT, async () => {
    const [certificate, key] = ["pem", "key"].map((type) => read(`bundle/operator/security/cluster-ca.${type}`));
    const hosts = ["node.vitrine.internal", B];
    const short = await issueCertificate(
      { certificate: certificate!, key: key! },
      { commonName: "node-2", hosts, validDays: 3 },
    );
    writeFileSync(join(root, B, "security/node-2.pem"), short.key + short.certificate);
    await stopHost(ADDED);
    const statusOf = async () => JSON.parse(await succeed(...STATUS, "--json"));
    const served = async () =>
      ((await statusOf()).hosts as HostStatus[]).map(({ certificates }) =>
        Object.fromEntries(certificates.map(({ subject, expires }) => [subject, expires])),
      );
    const installed = [A, B, C].map((host, at) => ({
      "CN=gateway": expiryIn(`${host}/security/gateway.pem`),
      [`CN=node-${at + 1}`]: expiryIn(`${host}/security/node-${at + 1}.pem`),
    }));
    await expect.poll(served, { timeout: 60_000 }).toEqual([...installed, {}]);
    const status = await statusOf();
    expect(status.certificates).toMatchObject([{ expires: expiryIn("bundle/operator/security/ca.pem") }]);
    expect(status.hosts[3].certificate_errors).toContain(`${ADDED}:${PORT}: ECONNREFUSED`);
    const lines = linesOfHosts(await succeed(...STATUS))!;
    expect(lines[1]).toBe(`${expiryIn(`${B}/security/node-2.pem`).slice(0, 10)} (in 2 days): host ${B}`);
    expect(lines[3]).toBe(`unknown: host ${ADDED} is unreachable`);
  });
});
