/** The printed installations with Node's own major version of npm and with the latest, from a fresh clone. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { printedCommands } from "../../fixtures/manual/manual-blocks.ts";
import { INSTALL_TIMEOUT_MS, snapshotRepository, UserProject } from "../../fixtures/manual/user-project.ts";
import { nodeDirectory } from "./platforms/downloads.ts";

const PRINTED_PATH = "/path/to/vitrine";
const dir = mkdtempSync(join(tmpdir(), "vitrine-npm-"));
const clone = join(dir, "clone");

vi.setConfig({ testTimeout: INSTALL_TIMEOUT_MS, hookTimeout: INSTALL_TIMEOUT_MS });

beforeAll(async () => {
  snapshotRepository(join(dir, "repository.git"));
  await new UserProject(dir, dirname(process.execPath)).run("git clone --quiet repository.git clone");
});
afterAll(() => rmSync(dir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 }));

describe.each(["11.21.3", "12.2.3"])("with npm %s", (npm) => {
  /** The script ends with a running cluster. */
  async function expectToWork(script: string): Promise<void> {
    const nodeDir = await nodeDirectory(process.versions.node, { npm });
    const project = new UserProject(mkdtempSync(join(dir, "project-")), nodeDir);
    onTestFinished(() => project.stopAll());
    expect((await project.run("npm --version")).stdout).toBe(`${npm}\n`);
    const local = script.replaceAll(PRINTED_PATH, clone).replace("vitrine up", "vitrine up --port 0");
    // npm warns about an unknown option, and about each package whose scripts are not approved.
    expect((await project.run(local)).stderr).not.toMatch(/npm warn.*(?:Unknown (?:cli|project)|vitrine@)/);
    await project.run("npm install --save-dev kafkajs; echo hello | npx vitrine produce orders");
    expect((await project.run("npx vitrine consume orders --exit-at-end")).stdout).toBe("hello\n");
  }

  test("the README's installation works", () => expectToWork(printedCommands("README.md", PRINTED_PATH)));

  test("the git URL works", () =>
    expectToWork(`npm init -y\n${printedCommands("install.md", "git+file:")}npx vitrine up --detach`));
});
