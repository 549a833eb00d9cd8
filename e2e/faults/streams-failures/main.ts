/** `pnpm streams-failures`: the failure test of vitrine/streams, with random faults for as long as requested. */
import { parseArgs } from "node:util";
import { seededRandom } from "@vitrine/core";
import { startTarget } from "../../references/clients/target.ts";
import { type Fault, FAULTS, runWithFaults } from "./run.ts";

const USAGE = `pnpm streams-failures [--seconds N] [--seed N] [--peer kafka] [--at-least-once]
--seconds        how long to inject faults (default: 60)
--seed           seed for the faults and their victims (default: a new one, which is printed)
--peer           use "kafka" to run against Apache Kafka instead of Vitrine
--at-least-once  check only that nothing is lost`;

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "60" },
    seed: { type: "string", default: String(Date.now() % 1_000_000) },
    peer: { type: "string" },
    "at-least-once": { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
const [seconds, seed] = [Number(values.seconds), Number(values.seed)];
if (values.help || !(seconds > 0 && Number.isSafeInteger(seed) && (values.peer ?? "kafka") === "kafka")) {
  console.error(USAGE);
  process.exit(values.help ? 0 : 2);
}

function* randomFaults(): Iterable<Fault> {
  const random = seededRandom(seed + 1);
  const endMs = performance.now() + seconds * 1_000;
  while (performance.now() < endMs) yield FAULTS[random.nextUint32() % FAULTS.length]!;
}

// Exit handlers end the child processes.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));
process.setMaxListeners(0);
const log = (line: string) => console.error(`${(performance.now() / 1_000).toFixed(1)} s: ${line}`);
log(`seed ${seed}`);
const target = await startTarget(values.peer === "kafka" ? "kafka" : "vitrine");
const processingGuarantee = values["at-least-once"] ? "at_least_once" : "exactly_once_v2";
const options = { target, applicationId: "failures", processingGuarantee, faults: randomFaults(), seed, log } as const;
const { events, problems } = await runWithFaults(options).finally(() => target.stop());
for (const problem of problems) log(`PROBLEM: ${problem}`);
log(`${events} events, ${problems.length === 0 ? "all results are correct" : "some results are wrong"}`);
process.exit(problems.length === 0 ? 0 : 1);
