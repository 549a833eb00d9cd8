import { expect, test } from "vitest";
import type { BrokerOptions } from "../broker-options.ts";
import type { ApiRequest } from "../ports.ts";
import type { Sighting } from "./probe.ts";
import { Standby } from "./standby.ts";

test.each<[string, Sighting[][], boolean]>([
  ["no peer finds it", [["no-response", "unknown-node"]], false],
  ["a peer finds another process", [["no-response", "another-process"]], true],
  ["the peers disagree", [["this-process", "another-process"]], false],
  ["the real node stops", [["another-process"], ["another-process"], ["no-response", "unknown-node"]], true],
  ["it gets the node's address", [["another-process"], ["this-process", "no-response"]], false],
])("HF7 whether a process sends only probes if %s", (_what, updates, isKeptOut) => {
  const [sent, failures, notices]: [string[], unknown[], string[]] = [[], [], []];
  const standby = new Standby({
    config: { nodeId: 3 },
    scheduler: { soon: (run: () => void) => run() },
    network: { request: (_to: number, kind: string) => sent.push(kind) },
    onStandby: (message: string) => notices.push(message),
  } as unknown as BrokerOptions);
  for (const sightings of updates) standby.update(sightings.map((sighting, at) => [at + 1, sighting]));
  for (const kind of ["vote", "fitness"] as const)
    standby.network.request(1, kind, {} as ApiRequest, 0, (result) => failures.push(result));
  expect({ sent, failures }).toEqual(
    isKeptOut
      ? { sent: ["fitness"], failures: [{ ok: false, reason: "not-sent" }] }
      : { sent: ["vote", "fitness"], failures: [] },
  );
  expect(notices).toHaveLength(isKeptOut || updates.length > 1 ? 1 : 0);
});
