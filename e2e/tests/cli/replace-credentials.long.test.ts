/** Follows "Replace the credentials" in the manual, on a bundle whose hosts are loopback addresses. */
import { randomBytes, randomInt } from "node:crypto";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { tlsFetch } from "@vitrine/security/authentication";
import { expect, onTestFinished, test } from "vitest";
import { commandLine, type Started } from "../../fixtures/cluster/command-line.ts";
import { bundlePort } from "../../fixtures/system/free-ports.ts";

const SLOWLY = { timeout: 60_000, interval: 250 };

test(
  "the records stay, and the earlier password, token and CA are rejected",
  { timeout: 400_000 },
  async ({ skip }) => {
    skip(process.platform !== "linux", "needs Linux's loopback addresses");
    const root = mkdtempSync(join(tmpdir(), "vitrine-credentials-"));
    const { run, start } = await commandLine(() => ({ cwd: root }));
    const subnet = `127.${randomInt(1, 255)}.${randomInt(255)}`;
    const [first, second] = [`${subnet}.1`, `${subnet}.2`];
    const port = bundlePort();
    let running: Started[] = [];
    const stopHosts = async () => {
      for (const { child } of running) child.kill("SIGTERM");
      await Promise.all(running.map(({ finished }) => finished));
    };
    onTestFinished(async () => {
      await stopHosts();
      rmSync(root, { recursive: true, force: true, maxRetries: 20 });
    }, 60_000);
    /** Only the first host runs a gateway and services, to save memory. */
    async function startHosts(): Promise<void> {
      running = [start(["host", first]), start(["broker", "--config", join(second, "broker.json")])];
      await expect.poll(running[0]!.stdout, SLOWLY).toContain("The host is ready");
      await expect.poll(running[1]!.stdout, SLOWLY).toContain('"msg":"ready"');
    }
    async function succeed(...args: string[]): Promise<void> {
      const { code, stdout, stderr } = await run(args);
      expect(code, stdout + stderr).toBe(0);
    }
    const read = (path: string) => readFileSync(join(root, path), "utf8");
    const copy = (from: string, to: string) => cpSync(join(root, from), join(root, to), { recursive: true });
    const credentials = () => ({
      ca: read("bundle/operator/security/ca.pem"),
      authorization: `Basic ${btoa(`admin:${JSON.parse(read("bundle/operator/security/admin.json")).password}`)}`,
    });
    const call = ({ ca, authorization }: ReturnType<typeof credentials>, path: string, json?: object) =>
      tlsFetch({ ca })(`https://${first}:${port}${path}`, {
        headers: { authorization, "content-type": "application/json" },
        ...(json && { method: "POST", body: JSON.stringify(json) }),
      });
    const bodyOf = async (path: string) => (await call(credentials(), path)).text();

    await succeed("bundle", "--host", first, "--host", second, "--port", String(port), "--out", "bundle");
    for (const host of [first, second]) copy(`bundle/${host}`, host);
    await startHosts();
    const earlier = credentials();
    expect((await call(earlier, "/topics/orders/values", { id: "kept" })).status).toBe(201);
    const { token } = (await (await call(earlier, "/tokens", { name: "script" })).json()) as { token: string };
    expect((await call({ ...earlier, authorization: `Bearer ${token}` }, "/topics")).status).toBe(200);

    const plan = { ...JSON.parse(read("bundle/operator/bundle.json")), secret: randomBytes(32).toString("hex") };
    writeFileSync(join(root, "bundle/operator/bundle.json"), JSON.stringify(plan));
    rmSync(join(root, "bundle/operator/security/cluster-ca.pem"));
    await succeed("bundle", "--out", "bundle");
    await stopHosts();
    for (const host of [first, second])
      for (const name of ["security", "cluster-secret"]) copy(`bundle/${host}/${name}`, `${host}/${name}`);
    await startHosts();
    await succeed("reset-password", "--data-dir", first);
    for (const to of [second, "bundle/operator"]) copy(`${first}/security/admin.json`, `${to}/security/admin.json`);
    await succeed("bundle", "--out", "bundle");

    await expect.poll(() => bodyOf("/cluster"), SLOWLY).toContain('"brokers_active":2');
    await expect.poll(() => bodyOf("/topics/orders/values"), SLOWLY).toContain("kept");
    expect(read(`${second}/cluster-secret`).trim()).toBe(plan.secret);
    await expect(call(earlier, "/topics")).rejects.toThrow(/certificate/i);
    for (const authorization of [earlier.authorization, `Bearer ${token}`])
      expect((await call({ ...credentials(), authorization }, "/topics")).status).toBe(401);
  },
);
