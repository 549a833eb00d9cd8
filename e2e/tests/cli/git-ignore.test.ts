/** Git sees none of the data, state and secrets that Vitrine writes, and all of the user's files beside them. */
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { openDataDirectory } from "../../../apps/server/src/data-directory/data-directory.ts";
import { makeSecurityDirectory, securityFiles } from "../../../apps/server/src/secure/security-files.ts";
import { StateDirectory } from "../../../packages/streams/src/state/state-directory.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { gitVisibleFiles } from "../../fixtures/system/git-visible-files.ts";
import { startSqlServer } from "../../fixtures/http/sql-server.ts";

const { run } = await commandLine(() => ({}));
const root = mkdtempSync(join(tmpdir(), "vitrine-e2e-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function directoryWith(...files: string[]): string {
  const directory = mkdtempSync(join(root, "project-"));
  for (const file of files) {
    mkdirSync(dirname(join(directory, file)), { recursive: true });
    writeFileSync(join(directory, file), "*.tmp");
  }
  return directory;
}

test("a secured cluster in a shared directory, its backup, and a standalone SQL server", async () => {
  const visible = [".gitignore", "logs/app.log", "sales.csv", "security/policy.md"];
  const dataDir = directoryWith(...visible, "scratch.tmp");
  await using cluster = await startCluster({ dataDir, secure: true, args: ["--brokers", "1"] });
  expect(cluster.output).toContain('already contains other files, such as "sales.csv"');
  const backup = directoryWith();
  expect(await run(["backup", backup, "--data-dir", dataDir])).toMatchObject({ code: 0 });
  expect(gitVisibleFiles(backup)).toEqual([]);
  expect(gitVisibleFiles(dataDir)).toEqual(visible);
  // As for `vitrine broker`, whose log directory has no data directory above it. The supervisor adds broker.json.
  expect(gitVisibleFiles(join(dataDir, "broker-1"))).toEqual(["broker.json"]);

  const stateDir = directoryWith("queries.sql");
  const login = ["--command-config", cluster.security.client_properties];
  await using _sql = await startSqlServer([
    "--bootstrap-server",
    cluster.bootstrapServers,
    ...login,
    "--state-dir",
    stateDir,
  ]);
  const [views] = globSync("*/views", { cwd: stateDir });
  writeFileSync(join(stateDir, views!, "orders.sqlite"), "");
  expect(gitVisibleFiles(stateDir)).toEqual(["queries.sql"]);
});

test("a data directory from a version that wrote no .gitignore", () => {
  const dataDir = directoryWith();
  const start = () => {
    const opened = openDataDirectory(dataDir, { brokers: null, controllers: null });
    if (!opened.ok) throw new Error(opened.message);
    expect(opened.value.warning).toBeNull();
    opened.value.save();
    opened.value.release();
    return readFileSync(join(dataDir, ".gitignore"), "utf8");
  };
  const text = start();
  rmSync(join(dataDir, ".gitignore"));
  expect([start(), start()]).toEqual([text, text]);
  writeFileSync(join(dataDir, "added-later.csv"), "");
  expect(gitVisibleFiles(dataDir)).toEqual(["added-later.csv"]);
});

test("a bundle", async () => {
  const out = directoryWith();
  expect(await run(["bundle", "--host", "localhost", "--out", out])).toMatchObject({ code: 0 });
  expect(gitVisibleFiles(out)).toEqual([]);
});

test("the TLS directory of an attached gateway", () => {
  const directory = directoryWith("notes.md", "security/cluster-ca.key", "security/gateway.pem");
  makeSecurityDirectory(securityFiles(directory));
  expect(gitVisibleFiles(directory)).toEqual(["notes.md"]);
});

test("the state of a Streams application", () => {
  const stateDir = directoryWith("orders/main.ts");
  const state = new StateDirectory({ stateDir, applicationId: "orders" });
  state.open("0_0").close();
  state.close();
  expect(gitVisibleFiles(stateDir)).toEqual(["orders/main.ts"]);
});
