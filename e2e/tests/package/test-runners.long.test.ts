/** The installed package in Jest and Vitest with a simulated page, and in TypeScript 5. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { build } from "rolldown";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import manifest from "../../../package.json" with { type: "json" };
import { writeExample } from "../../fixtures/manual/testing-example.ts";
import { INSTALL_TIMEOUT_MS, packCheckout, UserProject } from "../../fixtures/manual/user-project.ts";
import { ROOT } from "../../tools/run-command.ts";

vi.setConfig({ testTimeout: 300_000, hookTimeout: INSTALL_TIMEOUT_MS });
const REACT = "react@19.3.1 react-dom@19.3.1 @testing-library/react@16.3.3";
/** happy-dom 21.1 logs a warning when its own Jest environment closes the window, and Jest fails the run for that. */
const CURRENT_TOOLS =
  "jest@30.5.2 jest-environment-jsdom@30.5.2 @happy-dom/jest-environment@21.0.4 vitest@5.1.2 jsdom@31.3.0 " +
  "happy-dom@21.0.4 typescript@5.9.3 @types/node@26.6.13 @playwright/test@1.66.1";
/** Jest 29's jsdom lacks newer web APIs, and Vitest 3 combines Node's `fetch` with jsdom's AbortSignal. */
const EARLIER_TOOLS = "jest@29.7.0 jest-environment-jsdom@29.7.0 vitest@3.2.4 jsdom@26.1.0";
const JEST = "npx jest --runInBand --testTimeout 60000";
const VITEST = "npx vitest run --globals --testTimeout 60000";
const EXAMPLE = "orders-hook.test.js";

const dir = mkdtempSync(join(tmpdir(), "vitrine-runners-"));
let tarball: string;

beforeAll(async () => {
  ({ tarball } = await packCheckout(new UserProject(dir, dirname(process.execPath))));
});
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** A project with the suite and the manual's example, as ES modules in `esm` and as CommonJS in `cjs`. */
function projectWith(name: string, tools: string): UserProject {
  const user = new UserProject(join(dir, name), dirname(process.execPath));
  beforeAll(async () => {
    await user.run(`npm init -y; npm install ${tarball} ${REACT} ${tools}`);
    writeExample(EXAMPLE, dir);
    const input = { suite: join(ROOT, "e2e/fixtures/manual/simulated-page-suite.js"), example: join(dir, EXAMPLE) };
    for (const [format, type] of Object.entries({ esm: "module", cjs: "commonjs" })) {
      const output = { dir: join(user.dir, format), format: format as "esm" | "cjs", entryFileNames: "[name].test.js" };
      for (const [entry, file] of Object.entries(input))
        await build({ input: { [entry]: file }, external: /^[^./]/, platform: "node", logLevel: "silent", output });
      user.write(`${format}/package.json`, JSON.stringify({ type }));
    }
  });
  afterAll(() => user.stopAll([]));
  return user;
}

async function expectToPass(user: UserProject, script: string): Promise<void> {
  const { stdout, stderr } = await user.run(script);
  // Depending on the environment, Vitest colors its summary even if the output is a pipe.
  const output = stripVTControlCharacters(stdout + stderr);
  expect(output).toMatch(/Test (Suites:|Files) +2 passed/);
  expect(output).not.toMatch(/did not exit|Vitrine cannot be reached|Cross-Origin/);
}

describe("current tools", () => {
  const user = projectWith("current", CURRENT_TOOLS);

  test.each([
    ["Jest with jsdom", `cd cjs; ${JEST} --env jsdom`],
    ["Jest with happy-dom", `cd cjs; ${JEST} --env @happy-dom/jest-environment`],
    ["Jest with jsdom and ES modules", `cd esm; NODE_OPTIONS=--experimental-vm-modules ${JEST} --env jsdom`],
    ["Vitest with jsdom", `cd esm; ${VITEST} --environment jsdom`],
    ["Vitest with jsdom in a VM context", `cd esm; ${VITEST} --environment jsdom --pool vmForks`],
    ["Vitest with happy-dom", `cd esm; ${VITEST} --environment happy-dom`],
  ])("%s", (_title, script) => expectToPass(user, script));

  test("TypeScript 5 with CommonJS has the types of every entry", async () => {
    const entries = Object.keys(manifest.exports).filter((entry) => !entry.endsWith(".json"));
    // With `strict`, an import without types is an error.
    user.write(
      "entries.ts",
      entries.map((entry, at) => `export * as e${at} from "vitrine${entry.slice(1)}";`).join("\n"),
    );
    await user.run("npx tsc --noEmit --strict --module commonjs --target es2022 --types node entries.ts");
  });
});

describe("earlier tools", () => {
  const user = projectWith("earlier", EARLIER_TOOLS);

  test.each([
    ["Jest 29 with jsdom", `cd cjs; ${JEST} --env jsdom`],
    ["Vitest 3 with jsdom", `cd esm; ${VITEST} --environment jsdom`],
  ])("%s", (_title, script) => expectToPass(user, script));
});
