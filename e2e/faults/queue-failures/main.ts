/** `pnpm queue-failures`: checks a queue's guarantees while its workers, leaders and coordinator are killed. */
import { parseArgs } from "node:util";
import { randomBelow, seededRandom } from "@vitrine/core";
import { javaProgram } from "../../references/clients/available.ts";
import { runRound, type Victim, VICTIMS } from "./round.ts";

const PRINTED_PROBLEMS_MAX = 20;
const USAGE = `pnpm queue-failures [--seconds N] [--seed N] [--json]
--seconds  how long to kill workers and brokers (default: 60)
--seed     seed for the sequence of kills (default: a new one for each run, which is printed)
--json     print the result as one JSON object

Exits with 1 if a job is neither accepted nor dead-lettered, or is delivered again after a confirmed accept.
Exits with 2 if an option is invalid or Java is missing.`;

function exitWith(status: number, message: string): never {
  (status === 0 ? console.log : console.error)(message);
  process.exit(status);
}

function readOptions() {
  const options = {
    seconds: { type: "string", default: "60" },
    seed: { type: "string", default: String(Date.now() % 1_000_000) },
    json: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  } as const;
  try {
    return parseArgs({ options }).values;
  } catch (error) {
    return exitWith(2, `${(error as Error).message}\n${USAGE}`);
  }
}

const values = readOptions();
if (values.help) exitWith(0, USAGE);
const [seconds, seed] = [Number(values.seconds), Number(values.seed)];
if (!(seconds > 0)) exitWith(2, `--seconds is ${values.seconds}; it must be a positive number`);
if (!Number.isSafeInteger(seed)) exitWith(2, `--seed is ${values.seed}; it must be an integer`);
const program = javaProgram("QueueWorker.java");
if (!program.ok) exitWith(2, program.reason);
// Exit handlers stop the processes that were started.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));

function* victims(): Generator<Victim> {
  const random = seededRandom(seed);
  const endsAtMs = performance.now() + seconds * 1_000;
  while (performance.now() < endsAtMs) yield VICTIMS[randomBelow(random, VICTIMS.length)]!;
}

const log = (line: string) => console.error(`${(performance.now() / 1_000).toFixed(1)} s: ${line}`);
log(`seed ${seed}`);
const result = await runRound({ classPath: program.classPath, victims: victims(), log });
const { kills, jobs, deliveries, deadLettered, problems } = result;
const summary = `${kills} kills, ${jobs} jobs, ${deliveries} deliveries, ${deadLettered} dead letters`;
if (values.json) console.log(JSON.stringify({ seed, ...result }));
else console.log([...problems.slice(0, PRINTED_PROBLEMS_MAX), `${summary}; ${problems.length} problems`].join("\n"));
process.exitCode = problems.length === 0 ? 0 : 1;
