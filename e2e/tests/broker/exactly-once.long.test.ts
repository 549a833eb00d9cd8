/** A short round of `pnpm exactly-once`. `CLIENTS_TARGET=kafka` runs it against Apache Kafka. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { CLIENTS, ClientHarness, reportMissingClients } from "../../references/clients/client-harness.ts";
import type { Target } from "../../references/clients/target.ts";
import { canWork, runRound } from "../../faults/exactly-once/round.ts";

reportMissingClients();

let harness: ClientHarness;
let target: Target;
beforeAll(async () => {
  harness = await ClientHarness.start("exactly-once.long.test.ts");
  ({ target } = harness);
});
afterAll(() => harness?.stop());

test("clients copy records in transactions while workers and brokers die: every record exactly once", async () => {
  const faults = [
    { kind: "kill transaction coordinator", afterMs: 1_500, forMs: 0, pick: 0 },
    { kind: "kill worker", afterMs: 500, forMs: 0, pick: 1 },
    { kind: "kill leader", afterMs: 500, forMs: 0, pick: 2 },
    { kind: "replace worker", afterMs: 500, forMs: 0, pick: 3 },
    { kind: "kill follower", afterMs: 500, forMs: 0, pick: 4 },
  ] as const;
  const clients = CLIENTS.filter(canWork);
  const options = { target, clients, name: "copy", groupProtocol: "classic", faults, forMs: null } as const;
  const round = await runRound({ ...options, log: () => {} });
  for (const { client, problems, records, abortedSeen } of round.clients) {
    expect(problems, client).toEqual([]);
    expect(records, client).toBeGreaterThan(0);
    expect(abortedSeen, `the test aborts nothing with ${client}`).toBeGreaterThan(0);
  }
});
