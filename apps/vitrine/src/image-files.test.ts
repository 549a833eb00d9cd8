import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { TOOL_DIRECTORIES, writeImageFiles } from "./image-files.ts";

const root = mkdtempSync(join(tmpdir(), "vitrine-image-"));
afterAll(() => rmSync(root, { recursive: true }));
beforeEach(({ skip }) => skip(process.platform !== "linux", "the image's scripts need Linux"));

// From a checkout with CRLF line endings and no file modes.
beforeAll(() => {
  const sources = join(import.meta.dirname, "../image");
  for (const name of readdirSync(sources))
    writeFileSync(join(root, name), readFileSync(join(sources, name), "utf8").replaceAll(/\r?\n/g, "\r\n"));
  writeImageFiles(root, root);
  writeFileSync(join(root, "usr/bin/vitrine"), "#!/bin/sh\nprintf '<%s>' \"$@\"\n", { mode: 0o755 });
});

function run(args: readonly string[], input = "") {
  const env = { PATH: `${root}/usr/bin:${process.env["PATH"]}`, "KAFKA_SCRAM-SHA-512": "kept" };
  const entrypoint = ["--norc", join(root, "usr/bin/vitrine-entrypoint")];
  return spawnSync("bash", [...entrypoint, ...args], { env, input, encoding: "utf8", timeout: 60_000 });
}

test("the entry point passes options to the broker", () => {
  expect(run([]).stdout).toBe("<container>");
  expect(run(["--init", "a b"]).stdout).toBe("<container><--init><a b>");
});

test("another command gets the input and all variables, and sets the exit code", () => {
  expect(run(["sh", "-c", "cat; exit 3"], "typed")).toMatchObject({ status: 3, stdout: "typed", stderr: "" });
  expect(run(["printenv", "KAFKA_SCRAM-SHA-512"]).stdout).toBe("kept\n");
  expect(run(["no-such-command"]).status).toBe(127);
});

test.each(["TERM", "INT", "HUP"])("the entry point forwards SIG%s and waits for the command", (signal) => {
  const script = `trap 'exit 5' ${signal}; kill -${signal} $PPID; while kill -0 $PPID; do sleep 0.05; done`;
  expect(run(["sh", "-c", script]).status).toBe(5);
});

test.each(TOOL_DIRECTORIES)("%s has the tools with and without .sh", (dir) => {
  for (const suffix of ["", ".sh"]) {
    expect(run([`${root}${dir}/kafka-topics${suffix}`, "a b"]).stdout).toBe("<kafka-tool><kafka-topics><a b>");
    expect(run([`${root}${dir}/kafka-storage${suffix}`, "random-uuid"]).stdout).toMatch(/^\w[\w-]{21}\n$/);
  }
});

test.each([
  ["kafka-server-start", "the properties file is missing"],
  ["kafka-server-start /no/file", "cannot read /no/file"],
  ["kafka-server-start /dev/null --override node.id", "--override needs NAME=VALUE"],
  ["kafka-storage info", "'info' is not supported"],
  ["kafka-storage format --config=file", "--cluster-id is required"],
  ["kafka-storage format -t", "-t needs a value"],
  ["kafka-storage format -t id --initial-controllers 1@a:1", "--initial-controllers is not supported"],
])("%s is rejected", (command, message) => {
  expect(run(command.split(" "))).toMatchObject({ status: 1, stderr: expect.stringContaining(message) });
});
