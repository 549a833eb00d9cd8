/** A port that was free when it was chosen can be taken before its listener starts. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

const ENTRY = await vitrineEntry();

test.each([
  { taken: "the gateway's port", args: ["--brokers", "2"], listener: "gateway-main:http" },
  { taken: "a broker's port", args: ["--brokers", "2"], listener: "broker:net" },
  { taken: "the HTTP port of a one-process cluster", args: [], listener: ":http" },
])("with --port 0 the start moves to other ports when $taken is taken at the last moment", ({ args, listener }) => {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-e2e-"));
  const NODE_OPTIONS = `--import ${new URL("../../fixtures/system/port-taker.ts", import.meta.url).href}`;
  const env = { ...process.env, NODE_OPTIONS, TAKE_PORT_OF: listener, TAKE_PORT_MARKER: join(dir, "taken") };
  const command = [ENTRY, "exec", ...args, "--", process.execPath, "--version"];
  const run = spawnSync(process.execPath, command, { encoding: "utf8", timeout: 100_000, env });
  const markers = readdirSync(dir);
  rmSync(dir, { recursive: true, force: true });
  expect([markers, run.status], run.stderr).toEqual([["taken"], 0]);
});
