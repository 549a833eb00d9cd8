/** An expired certificate is copied onto a running host, and the printed advice is followed. */
import { randomInt } from "node:crypto";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { issueCertificate } from "@vitrine/security/certificates/issue";
import { expect, onTestFinished, test } from "vitest";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { bundlePort } from "../../fixtures/system/free-ports.ts";

const SLOWLY = { timeout: 60_000, interval: 250 };

test("LR5 status, restart and host report expired files", { timeout: 300_000 }, async ({ skip }) => {
  skip(process.platform !== "linux", "needs Linux's loopback addresses");
  const root = mkdtempSync(join(tmpdir(), "vitrine-expired-"));
  const { run, start } = await commandLine(() => ({ cwd: root }));
  onTestFinished(async () => {
    await run(["down", "--data-dir", "host"]);
    rmSync(root, { recursive: true, force: true, maxRetries: 20 });
  }, 60_000);
  const host = `127.${randomInt(1, 255)}.${randomInt(255)}.1`;
  await run(["bundle", "--host", host, "--port", String(bundlePort()), "--out", "BUNDLE"]);
  cpSync(join(root, "BUNDLE", host), join(root, "host"), { recursive: true });
  const read = (name: string) => readFileSync(join(root, "BUNDLE/operator/security", name), "utf8");
  const authority = { certificate: read("cluster-ca.pem"), key: read("cluster-ca.key") };
  async function expire(...names: string[]): Promise<void> {
    for (const commonName of names) {
      const request = { commonName, hosts: ["node.vitrine.internal", host], validDays: -1 };
      const { key, certificate } = await issueCertificate(authority, request);
      writeFileSync(join(root, "host/security", `${commonName}.pem`), key + certificate);
    }
  }
  async function follow(advice: string): Promise<void> {
    const [, command, target] = /`.*vitrine (bundle [^`]+)`.* security directory from it to (\S+)\./.exec(advice)!;
    expect((await run(command!.split(" "))).code).toBe(0);
    cpSync(join(root, "BUNDLE", host, "security"), target!, { recursive: true });
  }
  const status = async () => (await run(["status", "--data-dir", "BUNDLE/operator"])).stdout;

  const first = start(["host", "host"]);
  await expect.poll(first.stdout, SLOWLY).toContain("The host is ready");
  await expire("node-1", "gateway");
  await expect.poll(status, SLOWLY).toContain("certificate files of broker 1 were rejected");
  await expect.poll(status, SLOWLY).toContain("certificate files of the gateway were rejected");
  const refused = await run(["restart", "--data-dir", "host"]);
  expect([refused.code, first.child.exitCode]).toEqual([1, null]);
  expect(refused.stderr).toMatch(/CN=node-1 has expired.*\nNothing was changed/);
  await follow(refused.stderr);
  await expect.poll(status, SLOWLY).toContain("No problems");
  expect((await run(["restart", "--data-dir", "host"])).code).toBe(0);

  await run(["down", "--data-dir", "host"]);
  await expire("node-1", "gateway");
  const second = start(["host", "host"]);
  await expect.poll(() => second.stdout() + second.stderr(), SLOWLY).toMatch(/CN=node-1 has expired.*clock reads/);
  expect(second.stdout()).not.toContain("reachable");
  await follow(second.stdout());
  await expect.poll(second.stdout, SLOWLY).toContain("The host is ready");
});
