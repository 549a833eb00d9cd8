/**
 * `pnpm exactly-once`: clients that nobody here wrote copy records in transactions while workers and brokers are killed, for as long as asked.
 * Rounds of half a minute, each judged at its end. Exit code 1 when a record is lost, doubled or out of an aborted transaction.
 */
import { parseArgs } from "node:util";
import { seededRandom } from "@vitrine/core";
import { findClients } from "../clients/available.ts";
import { startTarget } from "../clients/target.ts";
import { faultsOf } from "./faults.ts";
import { canWork, type RoundResult, runRound } from "./round.ts";

const ROUND_MS = 30_000;
const USAGE = `pnpm exactly-once [--seconds N] [--seed N] [--clients java,librdkafka,kafkajs] [--protocol classic|consumer] [--peer kafka] [--json]
--seconds   how long things go wrong (default 60); each round of ${ROUND_MS / 1000} s is judged by itself
--seed      which faults, in which order (default: another one each time; it is printed)
--clients   only these (default: all that can run here)
--protocol  how the workers form their groups (default classic)
--peer      kafka: against Apache Kafka instead of Vitrine
--json      one JSON object for each round on standard output, and nothing else there`;

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "60" },
    seed: { type: "string" },
    clients: { type: "string" },
    protocol: { type: "string", default: "classic" },
    peer: { type: "string" },
    json: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
const seconds = Number(values.seconds);
const firstSeed = values.seed === undefined ? Date.now() % 1_000_000 : Number(values.seed);
const groupProtocol = values.protocol === "classic" || values.protocol === "consumer" ? values.protocol : null;
const isUnderstood =
  seconds > 0 && Number.isSafeInteger(firstSeed) && groupProtocol !== null && (values.peer ?? "kafka") === "kafka";
if (values.help || !isUnderstood) {
  console.error(USAGE);
  process.exit(values.help ? 0 : 2);
}

const say = (line: string) => console.error(line);
const wanted = values.clients?.split(",") ?? null;
const found = await findClients();
for (const { name, reason } of found.missing) say(`skipped ${name}: ${reason}`);
const clients = found.clients.filter(canWork).filter(({ name }) => wanted?.includes(name) ?? true);
if (clients.length === 0) {
  say("none of these clients can run here");
  process.exit(2);
}
// What was started is ended on the way out.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));
process.setMaxListeners(0);

const target = await startTarget(values.peer === "kafka" ? "kafka" : "vitrine");
const problems: string[] = [];
let [copied, rounds] = [0, 0];
try {
  const endsAtMs = performance.now() + seconds * 1000;
  for (let left = seconds * 1000; left > 0; left = endsAtMs - performance.now()) {
    const seed = firstSeed + rounds;
    say(`round ${rounds + 1}, seed ${seed}, ${clients.map(({ name }) => name).join(", ")}`);
    const startedAtMs = performance.now();
    const result = await runRound({
      target,
      clients,
      name: `round-${rounds}`,
      groupProtocol: groupProtocol!,
      faults: faultsOf(seededRandom(seed)),
      forMs: Math.min(ROUND_MS, left),
      say: (line) => say(`  ${((performance.now() - startedAtMs) / 1000).toFixed(1)} s: ${line}`),
    });
    rounds++;
    report(seed, result);
  }
} finally {
  await target.stop();
}
const verdict = problems.length === 0 ? "exactly once" : `NOT exactly once: ${problems.length} problems`;
say(`${verdict}. ${copied} records in ${rounds} rounds, seeds from ${firstSeed}`);
process.exit(problems.length === 0 ? 0 : 1);

function report(seed: number, result: RoundResult): void {
  if (values.json) console.log(JSON.stringify({ seed, ...result }));
  for (const client of result.clients) {
    copied += client.records;
    problems.push(...client.problems);
    const trouble = `${client.aborts} aborted by the way, ${client.failures} workers gave up, ${client.abortedSeen} aborted records for read_uncommitted alone`;
    say(`  ${client.client}: ${client.records} records in ${client.transactions} transactions; ${trouble}`);
    for (const problem of client.problems) say(`  PROBLEM ${client.client}: ${problem}`);
  }
}
