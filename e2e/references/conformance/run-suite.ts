/**
 * Runs the suite against a target one test at a time, monitors the brokers, and restarts the cluster if one of them
 * fails.
 */
import { spawn } from "node:child_process";
import { chmodSync, cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "../../tools/run-command.ts";
import { javaPrograms } from "./java-programs.ts";
import { withoutLocalPaths } from "./local-paths.ts";
import { type Runner, SCHEMA } from "./runner.ts";
import { type Scenario, SCENARIOS, type SuiteRun, upstreamScenario } from "./suite.ts";
import type { Target, TargetCluster } from "./targets.ts";
import { type RunnerEnd, type TestResult, parseResults } from "./verdict.ts";

/** The suite unchanged, with idempotent producers, and with the consumer protocol (KIP-848). */
export const VARIANTS = ["plain", "idempotent", "consumer"] as const;
export type Variant = (typeof VARIANTS)[number];

export interface SuiteOptions {
  readonly runner: Runner;
  readonly target: Target;
  readonly variant: Variant;
  readonly runs: readonly SuiteRun[];
  /** The number of concurrent tests. */
  readonly jobs: number;
  /** The limit per runner process. */
  readonly timeLimitMs: number;
  /** The number of retries before a failure counts. */
  readonly repeats: number;
  /** librdkafka's CI mode, in which a step that is slower than expected is a warning. Default: it is a failure. */
  readonly toleratesSlowSteps?: boolean;
  readonly log: (line: string) => void;
  readonly onResult: (result: SuiteResult) => void;
  /** Receives the runner's output, one file per test. */
  readonly outputDir: string;
}

export interface SuiteResult extends TestResult {
  readonly attempts: number;
}

/** Newest broker version of which the suite (2.16) has tests. */
const BROKER_VERSION = "4.2.0.0";
/** The value in librdkafka's own CI. */
const TIMEOUT_MULTIPLIER = 2;
/** With the initial rebalance delay, one test's hundred rebalances take ten minutes. */
const TIME_LIMIT_FACTOR = 4;
/** This test needs JmxTool if it finds Kafka's scripts, and otherwise skips itself. */
const WITHOUT_SCRIPTS = new Set(["0016"]);
/** Starts a Java program of the suite, which writes the transactions. */
const WITH_JAVA = new Set(["0098"]);
const OUTPUT_MAX = 64 * 1024 * 1024;

export async function runSuite(options: SuiteOptions): Promise<void> {
  const work = mkdtempSync(join(tmpdir(), "conformance-"));
  try {
    writeScripts(work);
    mkdirSync(join(work, "src"));
    cpSync(join(options.runner.dir, SCHEMA), join(work, "src", SCHEMA));
    if (options.runs.some(({ number }) => WITH_JAVA.has(number))) javaPrograms(join(work, "java"), options.log);
    for (const scenario of SCENARIOS) {
      const runs = options.runs.filter((run) => run.scenario === scenario);
      if (runs.length > 0) await runScenario({ ...options, runs }, scenario, work);
    }
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Runs tests concurrently. If a broker fails, reruns the interrupted tests one at a time to find the cause. */
async function runScenario(options: SuiteOptions, scenario: Scenario, work: string): Promise<void> {
  const waiting = [...options.runs];
  const suspects: SuiteRun[] = [];
  let cluster = await startCluster(options, scenario);
  try {
    while (waiting.length > 0 || suspects.length > 0) {
      const alone = suspects.length > 0;
      const lost = await runPool(
        options,
        cluster,
        alone ? suspects.splice(0, 1) : waiting,
        alone ? 1 : options.jobs,
        work,
      );
      if (lost.length === 0) continue;
      if (lost.length > 1) suspects.push(...lost);
      await cluster.stop();
      cluster = await startCluster(options, scenario);
    }
  } finally {
    await cluster.stop();
  }
}

function startCluster(options: SuiteOptions, scenario: Scenario): Promise<TargetCluster> {
  options.log(`starting ${options.target.title}, scenario ${scenario}`);
  return options.target.start(scenario);
}

/** Runs tests until the list is empty or a broker fails. Returns the runs in progress at the failure. */
async function runPool(
  options: SuiteOptions,
  cluster: TargetCluster,
  waiting: SuiteRun[],
  jobs: number,
  work: string,
): Promise<readonly SuiteRun[]> {
  const lost: SuiteRun[] = [];
  let isLost = false;
  const worker = async (): Promise<void> => {
    while (waiting.length > 0 && !isLost) {
      const run = waiting.shift()!;
      const outcome = await attempt(options, cluster, run, work);
      if (outcome.problems.length === 0 && !isLost) {
        for (const result of outcome.results) options.onResult(result);
        continue;
      }
      isLost = true;
      lost.push(run);
      if (jobs > 1) continue;
      const said = outcome.problems.join("; ");
      options.log(`lost the cluster in ${nameOf(run)}: ${said}`);
      for (const result of outcome.results) options.onResult({ ...result, verdict: "broke-cluster", said });
    }
  };
  await Promise.all(Array.from({ length: jobs }, worker));
  return lost;
}

async function attempt(
  options: SuiteOptions,
  cluster: TargetCluster,
  run: SuiteRun,
  work: string,
): Promise<{ results: readonly SuiteResult[]; problems: readonly string[] }> {
  const kept = new Map<string, SuiteResult>();
  for (let attempts = 1; ; attempts++) {
    const end = await runOnce(options, cluster, run, work);
    mkdirSync(options.outputDir, { recursive: true });
    writeFileSync(
      join(
        options.outputDir,
        `${[run.number, run.part, run.scenario, attempts].filter((word) => word !== null).join("-")}.txt`,
      ),
      end.output,
    );
    for (const result of parseResults(run.names, end)) {
      const before = kept.get(result.test);
      if (before === undefined || isBad(before)) kept.set(result.test, { ...result, attempts });
    }
    const problems = await cluster.problems();
    const results = [...kept.values()];
    if (problems.length > 0 || attempts > options.repeats || !results.some(isBad)) return { results, problems };
    options.log(`${nameOf(run)} did not pass, once more`);
  }
}

function nameOf(run: SuiteRun): string {
  return run.part === null ? run.number : `${run.number}/${run.part}`;
}

function isBad(result: TestResult): boolean {
  return result.verdict === "fail" || result.verdict === "hang";
}

function runOnce(options: SuiteOptions, cluster: TargetCluster, run: SuiteRun, work: string): Promise<RunnerEnd> {
  const { runner } = options;
  // The runner writes reports and statistics to its working directory.
  const directory = mkdtempSync(join(work, `${run.number}-`));
  if (WITH_JAVA.has(run.number)) {
    symlinkSync(join(work, "java"), join(directory, "java"));
    // The test runs `make java`, but the programs are already built.
    writeFileSync(join(directory, "Makefile"), ".PHONY: java\njava:\n");
  }
  const configuration = join(directory, "test.conf");
  writeFileSync(
    configuration,
    `bootstrap.servers=${cluster.bootstrapServers}\ntest.timeout.multiplier=${TIMEOUT_MULTIPLIER}\n`,
  );
  // No -Q: quick mode skips so much that some tests pass without checking anything.
  const flags = [
    "-p1",
    "-L",
    "-s",
    upstreamScenario(run.scenario),
    ...(options.variant === "idempotent" ? ["-P"] : []),
  ];
  const env: NodeJS.ProcessEnv = {
    ...process.env,
    // Prevents loading a system librdkafka of another version.
    LD_LIBRARY_PATH: runner.dir,
    RDKAFKA_TEST_CONF: configuration,
    TEST_KAFKA_VERSION: BROKER_VERSION,
    BROKERS: cluster.bootstrapServers,
    TESTS: run.number,
    ...(options.variant === "consumer" ? { TEST_CONSUMER_GROUP_PROTOCOL: "consumer" } : {}),
    ...(run.part === null ? {} : { SUBTESTS: `do_test_${run.part}:` }),
    ...(WITHOUT_SCRIPTS.has(run.number) ? {} : { KAFKA_PATH: work }),
  };
  if (options.toleratesSlowSteps) env["CI"] = "true";
  else delete env["CI"];
  const startedAtMs = performance.now();
  return new Promise((resolve) => {
    // A separate process group, so that a timeout also kills the scripts that the runner starts.
    const child = spawn(join(runner.dir, "test-runner"), flags, {
      cwd: directory,
      env,
      detached: true,
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    let timedOut = false;
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk: Buffer) => {
        if (output.length < OUTPUT_MAX) output += chunk.toString();
      });
    const kill = () => {
      if (child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
    };
    process.once("exit", kill);
    const timer = setTimeout(
      () => {
        timedOut = true;
        kill();
      },
      options.timeLimitMs * (run.scenario === "patient" ? TIME_LIMIT_FACTOR : 1),
    );
    child.on("error", (error) => (output += String(error)));
    child.on("close", (exitCode) => {
      clearTimeout(timer);
      process.off("exit", kill);
      rmSync(directory, { recursive: true, force: true });
      output = withoutLocalPaths(output, work);
      resolve({ output, exitCode, timedOut, seconds: (performance.now() - startedAtMs) / 1000 });
    });
  });
}

/** `bin/kafka-topics.sh` as the suite expects it below KAFKA_PATH. */
function writeScripts(work: string): void {
  mkdirSync(join(work, "bin"));
  const script = join(work, "bin/kafka-topics.sh");
  const node = process.execPath;
  writeFileSync(
    script,
    `#!/bin/sh\nexec "${node}" "${join(ROOT, "e2e/references/conformance/kafka-topics.ts")}" "$@"\n`,
  );
  chmodSync(script, 0o755);
}
