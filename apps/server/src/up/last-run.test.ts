import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { portBlock } from "../layout/ports.ts";
import { argumentsOf, openRunMemory, readLastRun, replacedItems, RESTART_VARIABLE } from "./last-run.ts";
import type { RawUpOptions } from "./up-options.ts";

// Loaded on demand, which is slow enough to count against a test's timeout.
await import("../node/config.ts");

const RESTART = { [RESTART_VARIABLE]: "1" };

function directory() {
  const path = mkdtempSync(join(tmpdir(), "vitrine-last-run-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  /** Returns the warnings. */
  async function start(raw: RawUpOptions, env = {}, gateway = 20_000) {
    let text = "";
    const memory = await openRunMemory(raw, { path, isNew: false }, { warn: (line) => (text += line) }, env);
    memory.save(portBlock(gateway, 1, 0), {});
    return text;
  }
  return { path, start, file: join(path, "last-run.json"), options: () => readLastRun(path)?.options };
}

test("paths become absolute, and defaults and one-time options are omitted (LR1)", async () => {
  const { start, options } = directory();
  const once = { topic: ["t"], init: "i", secure: false, brokers: "2", adminPasswordFile: "p", json: true };
  await start({
    ...once,
    port: "8080",
    restart: "never",
    tlsCert: false,
    sqlConfig: "a=b",
    commandConfig: ["prod=c", "d"],
    pathPrefix: "/k",
  });
  expect(options()).toEqual({
    sqlConfig: resolve("a=b"),
    commandConfig: [`prod=${resolve("c")}`, resolve("d")],
    pathPrefix: "/k",
  });
  expect(argumentsOf({ secure: false, json: true })).toEqual(["--no-secure", "--json"]);
});

test("a replaced list lacks only the items that it does not change", () => {
  const before = { port: "9000", allowOrigin: ["http://a", "https://*.b.test"] };
  expect(replacedItems(before, { port: "1", allowOrigin: ["http://a/"] })).toEqual({
    allowOrigin: ["https://*.b.test"],
  });
});

test("secrets, grants and one-time variables are not stored (LR3)", async () => {
  const { start, file } = directory();
  await start(
    {},
    {
      VITRINE_SET_NUM_PARTITIONS: "4",
      VITRINE_SET_VITRINE_OIDC_CLIENT_SECRET: "hunter2",
      VITRINE_SET_SUPER_USERS: "User:hunter2",
      VITRINE_SET_PASWORD: "hunter2",
      VITRINE_ADMIN_PASSWORD: "hunter2",
      VITRINE_SET_UNCLEAN_LEADER_ELECTION_ENABLE: "false",
    },
  );
  expect(readFileSync(file, "utf8")).not.toMatch(/hunter2|false/);
});

test("picked ports outlast a run on fixed ports, and a restart reports their loss (LR4)", async () => {
  const { start } = directory();
  await start({ port: "0" });
  await start({}, {}, 8_080);
  expect(await start({ port: "0" }, RESTART)).toBe("");
  expect(await start({ port: "0" }, RESTART, 30_000)).toContain("replace 20000, ");
  expect(await start({ port: "0" })).toBe("");
});

test("a copy does not take the original's ready file, working directory or picked ports", async () => {
  const [original, copy] = [directory(), directory()];
  await original.start({ port: "0", readyFile: "r" });
  cpSync(original.file, copy.file);
  expect(copy.options()).toEqual({ port: "0" });
  expect(readLastRun(copy.path)).toMatchObject({ cwd: ".", picked: undefined });
});

test.each(["", "null", "{}", '{"options":{}}', '{"variables":{},"ports":{},"options":{"port":null}}'])(
  "the damaged file %j does not prevent a start",
  async (text) => {
    const { path, start, file, options } = directory();
    writeFileSync(file, text);
    expect([readLastRun(path), await start({}), options()]).toEqual([null, "", {}]);
  },
);

test("a file that cannot be written causes only a warning", async () => {
  const { start, file } = directory();
  mkdirSync(file);
  expect(await start({})).toContain("Cannot write");
});
