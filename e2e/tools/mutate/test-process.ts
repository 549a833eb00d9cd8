/** The process that runs tests in the sandbox. A mutant may hang or crash it. */
import { join } from "node:path";
import { createVitest, ThreadsPoolWorker, type PoolOptions, type WorkerRequest } from "vitest/node";
import { createState } from "./shared-state.ts";
import type { RunRequest, RunResult, TestProcessMessage } from "./test-runner.ts";

type Listener = (message: unknown) => void;

/** Vitest stops its thread after each run, and loading the sources again takes longer than most tests. */
class KeptThread extends ThreadsPoolWorker {
  readonly #listeners = new Set<Listener>();
  #isStarted = false;

  override on(event: string, listener: Listener): void {
    if (event === "message") this.#listeners.add(listener);
    super.on(event, listener);
  }

  override send(request: WorkerRequest): void {
    const type = request.type === "stop" ? "stopped" : request.type === "start" && this.#isStarted ? "started" : null;
    this.#isStarted = true;
    if (type === null) super.send(request);
    else setImmediate(() => this.#listeners.forEach((it) => it({ __vitest_worker_response__: true, type })));
  }

  override async start(): Promise<void> {
    if (!this.#isStarted) await super.start();
  }

  override async stop(): Promise<void> {
    for (const listener of this.#listeners) this.off("message", listener);
    this.#listeners.clear();
  }
}

const send = (message: TestProcessMessage) => void process.send!(message);
const isRecording = process.argv[3] === "record";
const state = createState(Number(process.argv[2]));
const vitest = await createVitest({
  watch: false,
  silent: true,
  cache: false,
  update: "none",
  bail: isRecording ? 0 : 1,
  reporters: [{ onTestModuleCollected: () => send("loaded") }],
});
await vitest.standalone();
for (const { config } of vitest.projects) {
  if (isRecording) config.setupFiles.push(join(import.meta.dirname, "record-probes.ts"));
  if (config.isolate || config.experimental.viteModuleRunner !== false) continue;
  let thread: KeptThread | undefined;
  config.pool = "kept";
  config.poolRunner = {
    name: "kept",
    createPoolWorker: (options: PoolOptions) => (thread ??= new KeptThread(options)),
  };
}

async function run({ file, testIds, mutantId }: RunRequest): Promise<RunResult> {
  state[0] = mutantId;
  const path = join(process.cwd(), file);
  const project = vitest.projects.find((it) => it.matchesTestGlob(path))!;
  const specification = project.createSpecification(path, testIds && { testIds: [...testIds] });
  const { unhandledErrors } = await vitest.runTestSpecifications([specification]);
  const module = specification.testModule!;
  const tests = [...module.children.allTests("passed")].map((test) => {
    return { id: test.id, durationMs: test.diagnostic()!.duration, probes: test.meta().probes };
  });
  const [failed] = module.children.allTests("failed");
  const hasPassed = module.ok() && unhandledErrors.length === 0;
  const failure = failed?.fullName ?? module.errors()[0]?.message ?? "an error outside a test";
  const durationMs = module.diagnostic().duration;
  return hasPassed ? { outcome: "passed", tests, durationMs } : { outcome: "failed", tests, durationMs, failure };
}

process.on("message", (request: RunRequest) => void run(request).then(send));
// Reached only if the command itself was killed.
process.on("disconnect", () => process.kill(-process.pid, "SIGKILL"));
