/**
 * `pnpm exactly-once`: third-party clients copy records in transactions while workers and brokers are killed. It runs
 * 30-second rounds for the requested time and checks each at its end. Exits with 1 if a record is lost, duplicated or
 * read from an aborted transaction.
 */
import { parseArgs } from "node:util";
import { seededRandom } from "@vitrine/core";
import { findClients } from "../../references/clients/available.ts";
import { startTarget } from "../../references/clients/target.ts";
import { faultsOf } from "./faults.ts";
import { canWork, type RoundResult, runRound } from "./round.ts";

const ROUND_MS = 30_000;
const USAGE = `pnpm exactly-once [--seconds N] [--seed N] [--clients java,librdkafka,kafkajs] [--protocol classic|consumer] [--peer kafka] [--json]
--seconds   how long to inject faults (default: 60); each round of ${ROUND_MS / 1000} s is checked separately
--seed      seed for the fault sequence (default: a new one for each run, which is printed)
--clients   clients to test (default: all that can run on this machine)
--protocol  group protocol of the workers (default: classic)
--peer      use "kafka" to run against Apache Kafka instead of Vitrine
--json      print only one JSON object per round on standard output`;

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

const log = (line: string) => console.error(line);
const wanted = values.clients?.split(",") ?? null;
const found = await findClients();
for (const { name, reason } of found.missing) log(`skipped ${name}: ${reason}`);
const clients = found.clients.filter(canWork).filter(({ name }) => wanted?.includes(name) ?? true);
if (clients.length === 0) {
  log("none of the selected clients can run on this machine");
  process.exit(2);
}
// Exit handlers stop the child processes.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));
process.setMaxListeners(0);

const target = await startTarget(values.peer === "kafka" ? "kafka" : "vitrine");
const problems: string[] = [];
let [copied, rounds] = [0, 0];
try {
  const endsAtMs = performance.now() + seconds * 1000;
  for (let left = seconds * 1000; left > 0; left = endsAtMs - performance.now()) {
    const seed = firstSeed + rounds;
    log(`round ${rounds + 1}, seed ${seed}, ${clients.map(({ name }) => name).join(", ")}`);
    const startedAtMs = performance.now();
    const result = await runRound({
      target,
      clients,
      name: `round-${rounds}`,
      groupProtocol: groupProtocol!,
      faults: faultsOf(seededRandom(seed)),
      forMs: Math.min(ROUND_MS, left),
      log: (line) => log(`  ${((performance.now() - startedAtMs) / 1000).toFixed(1)} s: ${line}`),
    });
    rounds++;
    report(seed, result);
  }
} finally {
  await target.stop();
}
const outcome = problems.length === 0 ? "exactly once" : `NOT exactly once: ${problems.length} problems`;
log(`${outcome}. ${copied} records in ${rounds} rounds, seeds from ${firstSeed}`);
process.exit(problems.length === 0 ? 0 : 1);

function report(seed: number, result: RoundResult): void {
  if (values.json) console.log(JSON.stringify({ seed, ...result }));
  for (const client of result.clients) {
    copied += client.records;
    problems.push(...client.problems);
    const failureSummary =
      `${client.aborts} aborts, ${client.failures} worker failures, ` +
      `${client.abortedSeen} aborted records visible only to read_uncommitted`;
    log(`  ${client.client}: ${client.records} records in ${client.transactions} transactions; ${failureSummary}`);
    for (const problem of client.problems) log(`  PROBLEM ${client.client}: ${problem}`);
  }
}
