/** One round of the hurried operator: three to five hosts under load, and steps in a seeded order. */
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { Books } from "./books.ts";
import { Hosts, VOTERS } from "./hosts.ts";
import { Operator } from "./operator.ts";
import { addHost, type Step, STEPS } from "./steps.ts";

const STEPS_PER_ROUND = 4;

/** Returns a summary. Without `chosen`, the seed selects the steps. */
export async function runRound(seed: number, chosen?: readonly Step[]): Promise<string> {
  await using hosts = new Hosts(await vitrineEntry());
  await using books = new Books(hosts);
  const operator = new Operator(hosts, books, seed);
  const steps = chosen ?? operator.shuffled(Object.keys(STEPS) as Step[]).slice(0, STEPS_PER_ROUND);
  const size = VOTERS.length + (seed % 3);
  try {
    await install(operator, size);
    for (const step of steps) {
      operator.note(`== ${step}`);
      await STEPS[step](operator);
      await operator.untilInSync();
      await books.untilWritable();
      await books.audit();
    }
    await operator.restoreReplication();
    await operator.succeed("vitrine wait --allow-downtime");
    await books.untilWritable();
    await books.audit();
    return `seed ${seed}: ${size} hosts; ${steps.join(", ")}; ${books.recordCount} records intact`;
  } catch (cause) {
    const transcript = operator.transcript.join("\n").replaceAll(`${hosts.root}/`, "");
    throw new Error(`seed ${seed} failed; the logs are in ${hosts.keepLogs()}\n${transcript}`, { cause });
  }
}

async function install(operator: Operator, size: number): Promise<void> {
  const { hosts } = operator;
  const names = VOTERS.map((id) => `--host ${hosts.addressOf(id)}`).join(" ");
  await operator.succeed(`vitrine bundle ${names} --port ${hosts.port} --out bundle`);
  for (const id of VOTERS) hosts.install(id);
  while (hosts.members.size < size) await addHost(operator);
  await operator.start(hosts.members);
  await operator.books.open();
  operator.transcript.length = 0;
}
