/** `pnpm image`: builds the container image without an engine, and checks it. */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { installed } from "../../fixtures/manual/installed.ts";
import { runCommand } from "../run-command.ts";
import { buildBaseImages, buildImage, hasImage, IMAGE, STORE } from "./build.ts";
import { CHECKS } from "./checks.ts";

const PACKAGES = "buildah debootstrap iproute2 procps util-linux";
const HELP = `Usage: pnpm image [options] [TEXT ...]

Builds apps/vitrine/Dockerfile with buildah, and runs each check in its own network namespace.
With TEXT, runs only the checks whose names contain it.

  --no-build   check the image of the last run
  --verbose    show the output of the build
  --json       print the results as JSON
  -h, --help   print help

Needs Linux, root, npm and these Debian packages: ${PACKAGES}.
The base images are local stand-ins for Node's. All images are stored apart from yours, in
${STORE}

Exit codes: 0 everything passed, 1 the build or a check failed, 2 invalid usage or a missing prerequisite.

Checks:
${[...CHECKS.keys()].map((name) => `  ${name}`).join("\n")}`;

const CHECK_TIMEOUT_MS = 5 * 60_000;
const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));

function reject(message: string): never {
  console.error(`pnpm image: ${message}\nRun \`pnpm image --help\` for usage.`);
  process.exit(2);
}

function parse() {
  const flag = { type: "boolean", default: false } as const;
  const options = { "no-build": flag, verbose: flag, json: flag, help: { ...flag, short: "h" } };
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch (error) {
    return reject(messageOf(error));
  }
}

/** The namespaces end with the check, and with them all of its processes and mounts. */
async function check(name: string): Promise<void> {
  const isolated = [
    "--net",
    "--pid",
    "--kill-child",
    "--mount-proc",
    "sh",
    "-c",
    'ip link set lo up && exec "$@"',
    "-",
  ];
  const command = [...isolated, process.execPath, join(import.meta.dirname, "checks.ts"), name];
  const { exitCode, output } = await runCommand("unshare", command, { timeoutMs: CHECK_TIMEOUT_MS });
  if (exitCode !== 0) throw new Error(`${exitCode === 124 ? "Timed out.\n" : ""}${output.slice(-6000)}`);
}

const results: { name: string; status: "passed" | "failed"; seconds: number; detail: string | null }[] = [];

async function step(name: string, run: () => Promise<void>): Promise<boolean> {
  process.stderr.write(`${name} ... `);
  const startedAtMs = performance.now();
  const detail = await run().then(() => null, messageOf);
  const seconds = Math.round((performance.now() - startedAtMs) / 1000);
  console.error(detail === null ? `ok (${seconds} s)` : `FAILED\n${detail}`);
  results.push({ name, status: detail === null ? "passed" : "failed", seconds, detail });
  return detail === null;
}

const { values, positionals } = parse();
if (values.help) {
  console.log(HELP);
  process.exit(0);
}
const names = [...CHECKS.keys()];
for (const text of positionals) if (!names.some((name) => name.includes(text))) reject(`no check matches "${text}".`);
if (values.json && values.verbose) reject("--json and --verbose cannot be combined.");
if (process.platform !== "linux" || process.getuid!() !== 0) reject("run it as root on Linux, to create namespaces.");
for (const name of ["buildah", "debootstrap", "ip", "ps", "unshare", "nsenter"])
  if (!installed(name).ok) reject(`${name} is not installed; run: apt-get install ${PACKAGES}`);
if (values["no-build"] && !(await hasImage(IMAGE))) reject("no image has been built; omit --no-build.");

const isBuilt =
  values["no-build"] ||
  ((await step("build the base images, unless cached", buildBaseImages)) &&
    (await step("build the Dockerfile, which takes minutes", () => buildImage(values.verbose))));
for (const name of isBuilt ? names : [])
  if (positionals.length === 0 || positionals.some((text) => name.includes(text))) await step(name, () => check(name));

const failed = results.filter(({ status }) => status === "failed").length;
const passed = results.length - failed;
console.log(values.json ? JSON.stringify({ passed, failed, results }) : `${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
