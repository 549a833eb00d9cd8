/**
 * `pnpm conformance` runs librdkafka's test suite against Vitrine, or against Apache Kafka with --peer kafka, and
 * prints one line per test. A full run, or one with --write, records the results and updates
 * apps/docs/reference/compatibility.md. The exit code is 1 if a test that passes against Apache Kafka does not pass.
 */
import { parseArgs } from "node:util";
import { join } from "node:path";
import buildConsole from "../../tools/runner/build-console.ts";
import { CACHE, record, type RecordedResult, recordedResults, RunState } from "./records.ts";
import { passedOnlyOnKafka, writePage } from "./page.ts";
import { runSuite, type SuiteResult, VARIANTS } from "./run-suite.ts";
import { buildRunner, suiteOf } from "./runner.ts";
import { planRuns } from "./suite.ts";
import { kafkaTarget, vitrineTarget } from "./targets.ts";

const USAGE = `pnpm conformance [--only 0001,0011_produce_batch] [--variant plain|idempotent|consumer|both|all] [--peer kafka] [--resume] [--jobs N]
                 [--time-limit SECONDS] [--repeat N] [--write] [--page] [--json]
--only        run only these tests, by number or name
--variant     plain, idempotent (producers use enable.idempotence), consumer (consumers use group.protocol=consumer),
              both (plain and idempotent), or all (default)
--peer kafka  test Apache Kafka instead of Vitrine
--resume      skip the tests that an interrupted run completed
--jobs        number of tests to run in parallel (default 1)
--time-limit  timeout for each test, in seconds (default 300)
--repeat      number of retries for a failed test (default 1)
--write       record the results even if the run is partial
--page        regenerate the manual page from the recorded results without running tests
--json        print one JSON object per test`;

const { values } = parseArgs({
  options: {
    only: { type: "string" },
    variant: { type: "string", default: "all" },
    peer: { type: "string" },
    resume: { type: "boolean", default: false },
    jobs: { type: "string", default: "1" },
    "time-limit": { type: "string", default: "300" },
    repeat: { type: "string", default: "1" },
    write: { type: "boolean", default: false },
    page: { type: "boolean", default: false },
    json: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});

const variants = VARIANTS.filter(
  (variant) =>
    values.variant === "all" || values.variant === variant || (values.variant === "both" && variant !== "consumer"),
);
const numbers = [values.jobs, values["time-limit"], values.repeat].map(Number);
const [jobs, timeLimitSeconds, repeats] = numbers as [number, number, number];
if (
  values.help ||
  variants.length === 0 ||
  (values.peer ?? "kafka") !== "kafka" ||
  !numbers.every((n) => Number.isSafeInteger(n) && n >= 0) ||
  jobs < 1
) {
  console.error(USAGE);
  process.exit(values.help ? 0 : 2);
}
const log = (line: string) => console.error(line);
// Exit handlers stop the child processes.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));
process.setMaxListeners(0);

if (values.page) {
  writePage();
  process.exit(0);
}
const built = await buildRunner(log);
if (!built.ok) {
  log(`skipped: ${built.reason}`);
  process.exit(0);
}
const chosen = values.peer === "kafka" ? kafkaTarget() : ({ ok: true, target: vitrineTarget() } as const);
if (!chosen.ok) {
  log(`skipped: ${chosen.reason}`);
  process.exit(0);
}
const { target } = chosen;
const only = (values.only ?? "").split(",").filter((name) => name !== "");
const plan = planRuns(suiteOf(built.runner), only);
if (plan.length === 0) {
  log(`no test is named ${only.join(" or ")}`);
  process.exit(2);
}
// Otherwise the cluster builds it while the first tests run.
if (target.name === "vitrine") await buildConsole();
const results: RecordedResult[] = [];
for (const variant of variants) {
  const state = new RunState(target.name, variant);
  if (!values.resume) state.clear();
  const done = state.read();
  results.push(...done);
  const doneNames = new Set(done.map((result) => result.test));
  const runs = plan.filter((run) => !run.names.every((name) => doneNames.has(name)));
  const total = plan.reduce((sum, run) => sum + run.names.length, 0);
  log(`${target.title}, ${variant}: ${total} tests${done.length > 0 ? `, ${done.length} already done` : ""}`);
  await runSuite({
    runner: built.runner,
    target,
    variant,
    runs,
    jobs,
    timeLimitMs: timeLimitSeconds * 1000,
    repeats,
    log,
    outputDir: join(CACHE, `${target.name}-${variant}`),
    onResult(result) {
      const recorded = { ...result, variant, against: target.title, on: new Date().toISOString().slice(0, 10) };
      state.append(recorded);
      results.push(recorded);
      if (values.json) console.log(JSON.stringify(recorded));
      else console.log(lineOf(result));
    },
  });
}
if (values.write || only.length === 0) {
  record(target.name, results, only.length === 0);
  writePage();
}
const behind =
  target.name === "vitrine" ? passedOnlyOnKafka({ vitrine: results, kafka: recordedResults("kafka") }) : [];
const count = (verdict: string) => results.filter((result) => result.verdict === verdict).length;
const others = results.length - count("pass") - count("skip");
log(`${count("pass")} passed, ${others} failed, ${count("skip")} skipped`);
if (behind.length > 0) log(`passed only against Apache Kafka: ${behind.join(", ")}`);
process.exit(behind.length > 0 ? 1 : 0);

function lineOf(result: SuiteResult): string {
  const again = result.attempts > 1 ? `, attempt ${result.attempts}` : "";
  return `${result.verdict.padEnd(13)} ${result.test} (${result.seconds.toFixed(1)} s${again})${result.said === "" ? "" : `: ${result.said}`}`;
}
