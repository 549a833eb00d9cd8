/** A service in every supported client library, with default settings, keeps running through clears and resets. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import {
  type Service,
  serviceCommands,
  startPage,
  startService,
} from "../../references/clients/forwarding-services.ts";

const ROUNDS = 30;
const PARTITIONS = [0, 1];
const TIMEOUT_MS = 15 * 60_000;
/** They keep the ids of deleted topics, so the manual says to restart them after a reset. */
const NEED_RESTART = new Set(["platformatic", "franz-go"]);

const commands = Object.entries(serviceCommands());
const services: Service[] = [];
let cluster: Awaited<ReturnType<typeof startCluster>>;

for (const [name, command] of commands)
  if ("reason" in command) test(`${name} keeps running`, ({ skip }) => skip(command.reason));

/** Writes a record to each partition, and returns their values. */
async function write(label: string): Promise<string[]> {
  const records = PARTITIONS.map((partition) => ({ partition, value_text: `${label}-${partition}` }));
  const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(records) };
  expect((await cluster.fetch("/topics/in/records", request)).ok).toBe(true);
  return records.map((record) => record.value_text);
}

async function forwarded(): Promise<string[]> {
  return (await (await cluster.fetch("/topics/out/values?offset=earliest&limit=10000")).text()).split("\n");
}

/** Waits until each service has forwarded a record with this label from each partition. */
async function untilForwarded(some: readonly Service[], label: string, keepsWriting = false): Promise<void> {
  let late = some;
  const check = async () => {
    const lines = new Set(await forwarded());
    late = late.filter(({ name }) => !PARTITIONS.every((partition) => lines.has(`${name} ${label}-${partition}`)));
    if (keepsWriting && late.length > 0) await write(label);
    return late.length === 0;
  };
  const what = () =>
    `${label} from ${late.map(({ name, output }) => `${name}, which printed:\n${output.log}`).join("")}`;
  await waitFor(check, { what, timeoutMs: 90_000, everyMs: keepsWriting ? 500 : 50 });
}

beforeAll(async () => {
  const args = ["--brokers", "1", "--topic", `in:${PARTITIONS.length}`, "--topic", "out:1"];
  cluster = await startCluster({ ephemeral: true, args });
  for (const [name, command] of commands)
    if (!("reason" in command)) services.push(startService(name, command, cluster.ready.brokers[0]!.kafka));
  services.push(await startPage(cluster.ready.gateway));
  await untilForwarded(services, "start", true);
}, TIMEOUT_MS);

afterAll(async () => {
  for (const service of services) await service[Symbol.asyncDispose]();
  await cluster?.stop();
});

test(
  "each record after a clear arrives once, also at consumers that were behind",
  { timeout: TIMEOUT_MS },
  async () => {
    const written: string[] = [];
    for (let round = 1; round <= ROUNDS; round++) {
      if (round % 5 === 0) {
        for (const { signal } of services) signal?.("SIGSTOP");
        // The first write completes the fetches in flight, so the others stay unread.
        for (let count = 0; count < 3; count++) await write("unread");
      }
      expect((await cluster.control("/clear")).status).toBe(204);
      const values = await write(`cleared-${round}`);
      written.push(...values);
      for (const { signal } of services) signal?.("SIGCONT");
      await untilForwarded(services, `cleared-${round}`);
      const expected = services.flatMap(({ name }) => values.map((value) => `${name} ${value}`));
      expect((await forwarded()).filter((line) => line.includes(" cleared-")).toSorted()).toEqual(expected.toSorted());
    }
    for (const { name, output } of services) {
      expect(output.read.filter((value) => value.startsWith("cleared-")).toSorted(), name).toEqual(written.toSorted());
      expect([...output.failures], name).toEqual([]);
    }
  },
);

test(
  "consumers rejoin after each reset, and their services forward records again",
  { timeout: TIMEOUT_MS },
  async () => {
    const recovering = services.filter(({ name }) => !NEED_RESTART.has(name));
    for (let round = 1; round <= ROUNDS; round++) {
      const { status, headers } = await cluster.control("/reset");
      expect([status, headers.get("vitrine-warning")]).toEqual([204, expect.stringContaining("clear()")]);
      for (const { name, output } of recovering.filter((service) => service.name !== "page")) {
        const isStable = async () => /"state":"stable"/i.test(await (await cluster.fetch(`/groups/${name}`)).text());
        const what = () => `${name} to rejoin in round ${round}; it printed:\n${output.log}`;
        await waitFor(isStable, { what, timeoutMs: 90_000, everyMs: 200 });
      }
      await untilForwarded(recovering, `reset-${round}`, true);
    }
  },
);
