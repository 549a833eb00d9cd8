/** The time from starting pytest to the first acknowledged record, with the installed wheel. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { installed } from "../fixtures/manual/installed.ts";
import { buildStandalone, PLUGIN_REQUIREMENTS } from "../fixtures/manual/standalone.ts";
import { median } from "./percentiles.ts";
import { type Bench, rounded, skipped } from "./result.ts";

const REPEATS = 9;
const STEP_TIMEOUT_MS = 600_000;
const TESTS = `
import time
from confluent_kafka import Producer

def test_record(vitrine):
    errors = []
    producer = Producer(vitrine.client_config)
    producer.produce("orders", "seven", on_delivery=lambda error, _record: errors.append(error))
    producer.flush(30)
    assert errors == [None]
    print("reached", time.time() * 1000)

def test_nothing():
    print("reached", time.time() * 1000)
`;
const SHAPES = [
  { shape: "First acknowledged record", args: ["-k", "record"] },
  { shape: "A test without the fixture", args: ["-k", "nothing"] },
  { shape: "The same, with the plugin disabled", args: ["-k", "nothing", "-p", "no:vitrine"] },
];

export const pytest: Bench = {
  name: "pytest",
  title: "From pytest to the first record",
  async run(options) {
    const python = installed("python3");
    if (!python.ok) return skipped(python.reason, options);
    const repeats = options.repeat ?? REPEATS;
    const cwd = mkdtempSync(join(tmpdir(), "vitrine-pytest-"));
    const env = { ...process.env, XDG_CACHE_HOME: join(cwd, "cache"), PYTHONDONTWRITEBYTECODE: "" };
    const run = (program: string, ...args: string[]) =>
      execFileSync(program, args, { cwd, env, encoding: "utf8", stdio: "pipe", timeout: STEP_TIMEOUT_MS });
    const measureMs = ({ args }: (typeof SHAPES)[number]) => {
      const startedAtMs = Date.now();
      return Number(/reached ([\d.]+)/.exec(run("venv/bin/pytest", "-s", "test_start.py", ...args))![1]) - startedAtMs;
    };
    try {
      const [, wheel] = await buildStandalone(join(cwd, "dist"));
      run(python.path, "-m", "venv", "venv");
      run("venv/bin/pip", "install", "--constraint", PLUGIN_REQUIREMENTS, wheel, "pytest", "confluent-kafka");
      writeFileSync(join(cwd, "test_start.py"), TESTS);
      const coldMs = measureMs(SHAPES[0]!);
      const rounds = Array.from({ length: repeats }, () => SHAPES.map(measureMs));
      return {
        method:
          "From starting pytest to confluent-kafka's first acknowledged record of a new topic, with the wheel's " +
          `fixture in a new virtual environment, ${repeats} runs with warm caches. The first run after the ` +
          `installation took ${Math.round(coldMs)} ms.`,
        cpuSeconds: { brokers: null, gateway: null, client: null, reason: "the processes end with each run" },
        rows: SHAPES.map(({ shape }, index) => ({ shape, figures: figuresOf(rounds.map((round) => round[index]!)) })),
      };
    } finally {
      rmSync(cwd, { recursive: true, force: true });
    }
  },
};

const figuresOf = (ms: readonly number[]) => ({
  "median ms": rounded(median(ms)),
  "min ms": rounded(Math.min(...ms)),
  "max ms": rounded(Math.max(...ms)),
});
