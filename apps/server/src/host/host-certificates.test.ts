import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { writeBundle } from "../secure/bundle.ts";
import { certificateProblemOf } from "./host-certificates.ts";
import { planHost } from "./run-host.ts";

const DAY_MS = 86_400_000;

async function newHost() {
  const out = mkdtempSync(join(tmpdir(), "vitrine-host-certificates-"));
  onTestFinished(() => {
    vi.useRealTimers();
    rmSync(out, { recursive: true });
  });
  await writeBundle({ out, host: ["a.test", "b.test"] });
  const dataDir = join(out, "a.test");
  const plan = await planHost(dataDir, {});
  if (!plan.ok) throw new Error(plan.message);
  const fileOf = (name: string) => join(dataDir, "security", name);
  return { out, fileOf, problem: () => certificateProblemOf(plan.value, dataDir) };
}

test("a slow clock accepts backdated certificates; one outside their dates is named, with both remedies", async () => {
  const { out, problem } = await newHost();
  const nowMs = Date.now();
  const problemAt = (days: number) => {
    vi.setSystemTime(nowMs + days * DAY_MS);
    return problem();
  };
  expect(await problemAt(824)).toBeNull();
  expect((await problemAt(-1))?.message).toContain("the certificate CN=node-1 is not yet valid");
  vi.setSystemTime(nowMs);
  await writeBundle({ out, backdate: true });
  expect(await problemAt(-29)).toBeNull();
  expect((await problemAt(800))?.message).toContain("the certificate CN=node-1 has expired");
  const early = await problemAt(-31);
  expect(early?.preventsJoining).toBe(true);
  expect(early?.message).toMatch(/is not yet valid: it is valid from \S+Z to \S+Z, .* correct it.* bundle --out/);
  expect(early?.message).toContain(`clock reads ${new Date().toISOString()}`);
  await writeBundle({ out });
  expect((await problem())?.message).toMatch(/the CA CN=Vitrine CA \S+ is not yet valid/);
});

test("another node's certificate, another CA's and a damaged file of the gateway are problems", async () => {
  const [{ out, fileOf, problem }, foreign] = [await newHost(), await newHost()];
  const damages = {
    "cannot identify this node": () => cpSync(join(out, "b.test/security/node-2.pem"), fileOf("node-1.pem")),
    "does not verify it": () => cpSync(foreign.fileOf("node-1.pem"), fileOf("node-1.pem")),
    "gateway.pem": () => writeFileSync(fileOf("gateway.pem"), ""),
  };
  for (const [message, damage] of Object.entries(damages)) {
    damage();
    expect((await problem())?.message).toContain(message);
    await writeBundle({ out });
    expect(await problem()).toBeNull();
  }
});
