/** One installed package on other Node versions, on Windows, and with damaged files. */
import { cpSync, globSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { formatChunkFile, readChunks } from "@vitrine/app-vitrine/chunk-file";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import type { ReadyReport } from "../../../apps/server/src/up/ready-file.ts";
import manifest from "../../../package.json" with { type: "json" };
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { readTour, runTourLine, tourDirectory } from "../../fixtures/manual/curl-tour.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { INSTALL_TIMEOUT_MS, packCheckout, UserProject } from "../../fixtures/manual/user-project.ts";
import { nodeDirectory } from "./platforms/downloads.ts";
import { BACKUP_DIR, type Installation, smokeTest, withCluster } from "./platforms/smoke-test.ts";
import { installUnderWine, wineAvailable } from "./platforms/wine.ts";

const OLDEST_NODE = `${manifest.engines.node.replace(">=", "")}.0.0`;
const NODE_VERSIONS = [OLDEST_NODE, process.versions.node];
const DIST = "node_modules/vitrine/dist";
const ONE_BROKER = ["--brokers", "1"];

vi.setConfig({ testTimeout: INSTALL_TIMEOUT_MS, hookTimeout: INSTALL_TIMEOUT_MS });

function removedAfterTest(dir = mkdtempSync(join(tmpdir(), "vitrine-platform-"))): string {
  onTestFinished(() => rmSync(dir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 }));
  return dir;
}

function installationOf(project: UserProject): Installation {
  const vitrine = (...args: string[]) => project.run(`node ${DIST}/bin.js ${args.map((arg) => `'${arg}'`).join(" ")}`);
  return { dir: project.dir, vitrine };
}

async function followCurlTour({ gateway: url, token }: ReadyReport): Promise<void> {
  const dir = removedAfterTest(tourDirectory());
  const isInSync = async () => {
    const topic = (await (await fetch(`${url}/topics/payments`)).json()) as { partitions: { isr: number[] }[] };
    return topic.partitions.every(({ isr }) => isr.length === 3);
  };
  // Java's HttpClient offers h2c too. A server that does not decline the upgrade loses the request body.
  const offersHttp2 = { command: `curl --http2 -d '{"value":1}' $B/topics/orders/records`, status: 201 };
  for (const { command, status } of [...readTour(), offersHttp2]) {
    const result = await runTourLine(command, { url, token, dir });
    expect(result.status, `${command}\n${result.output}`).toBe(status);
    if (command.endsWith("/restart")) await waitFor(isInSync, { what: "the broker to be back in every ISR" });
  }
}

let installed: UserProject;

beforeAll(async () => {
  installed = new UserProject(mkdtempSync(join(tmpdir(), "vitrine-platforms-")), dirname(process.execPath));
  const { tarball } = await packCheckout(installed);
  await installed.run(`npm init -y\nnpm install '${tarball}'`);
});
afterAll(async () => {
  await installed.stopAll();
  rmSync(installed.dir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
});

function copyProject(nodeDir = dirname(process.execPath)): UserProject {
  const project = new UserProject(removedAfterTest(), nodeDir);
  onTestFinished(() => project.stopAll(["data", BACKUP_DIR]));
  const options = { recursive: true, verbatimSymlinks: true };
  cpSync(join(installed.dir, "node_modules"), join(project.dir, "node_modules"), options);
  return project;
}

test.each(NODE_VERSIONS)("Node %s runs the curl tour, a Kafka client, a connector and a backup", async (version) => {
  const project = copyProject(await nodeDirectory(version));
  expect((await project.run("node --version")).stdout).toBe(`v${version}\n`);
  await smokeTest(installationOf(project), followCurlTour);
});

test.each(NODE_VERSIONS)("Node %s runs SQL from the command line on a secured cluster", async (version) => {
  const installation = installationOf(copyProject(await nodeDirectory(version)));
  await withCluster(installation, { args: [...ONE_BROKER, "--secure"] }, async () => {
    await installation.vitrine("sql", "SHOW STREAMS;");
  });
});

test("the oldest Node parses every module, including those that load on demand", async () => {
  const project = copyProject(await nodeDirectory(OLDEST_NODE));
  for (const [name, source] of readChunks(join(project.dir, DIST))) project.write(`${DIST}/${name}`, source);
  const script = `for (const identifier of process.argv.slice(1))
    new vm.SourceTextModule(fs.readFileSync(identifier, "utf8"), { identifier });`;
  await project.run(`node --experimental-vm-modules -e '${script}' ${DIST}/*.js ${DIST}/*.cjs`);
});

describeWith(wineAvailable(), "Windows, under Wine", () => {
  test("runs a Kafka client, a connector and a backup", async () => {
    await using installation = await installUnderWine(join(installed.dir, "node_modules/vitrine"), removedAfterTest());
    await smokeTest(installation);
  });
});

test.each(["broker", "gateway-main", "storage-thread"])("up reports why %s.js does not load", async (name) => {
  const project = copyProject();
  project.write(`${DIST}/${name}.js`, 'import "missing-package";');
  const { stderr } = await project.run(`node ${DIST}/bin.js up --port 0 --ephemeral --brokers 2`, 1);
  expect(stderr).toContain("Cannot find package 'missing-package'");
});

test("clients get the reason when a service or the connectors fail to load", async () => {
  const project = copyProject();
  project.write(`${DIST}/sql-main.js`, 'import "missing-sql-main";');
  // A worker reads the bundled connectors from the chunk file, and not from their entry file.
  const dist = join(project.dir, DIST);
  const chunks = readChunks(dist).set("connectors.cjs", 'require("missing-connectors");');
  writeFileSync(globSync(join(dist, "chunks-*.bin"))[0]!, formatChunkFile(chunks, []));
  await withCluster(installationOf(project), { args: ONE_BROKER }, async ({ connect, ksql }) => {
    const creation = new ConnectClient(connect!).create("sink", { "connector.class": "FileStreamSink" });
    await expect(creation).rejects.toThrow("Cannot find module 'missing-connectors'");
    expect(await (await fetch(`${ksql}/info`)).text()).toContain("Cannot find package 'missing-sql-main'");
  });
});
