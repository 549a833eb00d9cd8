/** Clients that compete for a few keys, and check each result against the committed log (S110 to S112). */
import { invariant } from "@vitrine/core";
import {
  ApiKey,
  buildBatch,
  conditionalBatchTags,
  conditionsResultOf,
  newProduceRequest,
  type ProduceResponse,
  readRecords,
  type RecordVersion,
} from "@vitrine/protocol";
import type { Ledger } from "../checkers/ledger.ts";
import type { World } from "../checkers/world.ts";
import { ensureTopic } from "./client-calls.ts";
import type { ClientPorts } from "./client-ports.ts";
import { COMPACTED, createTopic, request } from "./client-requests.ts";

const TARGET = { topic: "versions", partition: 0 };
const TIMEOUT_MS = 400;

export function startConditionalWriters(ports: ClientPorts, world: World, count: number, replicas: number): void {
  ensureTopic(ports, createTopic(TARGET.topic, 1, replicas, COMPACTED), () => {
    for (let writer = 0; writer < count; writer++) write(ports, world, new Map());
  });
}

/** `seen` has the last version of each key that this client was given. */
function write(ports: ClientPorts, world: World, seen: Map<number, RecordVersion | null>): void {
  const { cluster, rng, time } = ports;
  const topicId = world.newest!.topicsByName.get(TARGET.topic)!.id;
  const ledger = world.ledger([...world.partitions()].find(({ name }) => name === TARGET.topic)!.key);
  const key = rng.below(rng.pick([2, 20]));
  const expected = seen.get(key) ?? null;
  const record = {
    key: Uint8Array.of(key),
    value: rng.percent(15) ? null : Uint8Array.of(1),
    timestampMs: time.wallMs,
  };
  const compression = rng.pick(["none", "none", "gzip"] as const);
  const options = { producerId: ports.newProducerId(), producerEpoch: 0, baseSequence: 0, compression };
  const isConditional = rng.percent(85);
  const attempt = () => {
    if (!ports.isWriting()) return;
    const records = buildBatch([record], options);
    const unknownTags = conditionalBatchTags(records, {
      topicId,
      partitionCount: 1,
      conditions: [{ index: 0, expected }],
    });
    const partitionData = [isConditional ? { index: 0, records: null, unknownTags } : { index: 0, records }];
    const body = newProduceRequest({
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData: [{ name: "", topicId, partitionData }],
    });
    const sentAt = ledger.entries.length;
    ports.busy(1);
    cluster.call(ports.believedLeader(TARGET), request(ApiKey.Produce, body), 2 * TIMEOUT_MS, (response) => {
      ports.busy(-1);
      const isDone = response.ok && check(response.body as ProduceResponse, sentAt);
      time.after(rng.between(1, 60), isDone ? () => write(ports, world, seen) : attempt);
    });
  };
  const check = ({ responses }: ProduceResponse, sentAt: number): boolean => {
    const data = responses[0]!.partitionResponses[0]!;
    const result = conditionsResultOf(data);
    if (result === null) return data.errorCode === 0;
    const versions = versionsOf(ledger, key);
    const storedAt = ledger.entries.findIndex(({ producerId }) => producerId === options.producerId);
    const what = `a write of key ${key} at ${textOf(expected)}`;
    if ("failed" in result) {
      const [failure] = result.failed;
      invariant(failure?.reason === "mismatch", `S111 ${what} was deferred`);
      const current = textOf(failure.current);
      invariant(current !== textOf(expected) && versions.includes(current, sentAt), `S111 ${what} lost to ${current}`);
      invariant(storedAt < 0 || storedAt >= sentAt, `S112 ${what} was stored, and its retry was rejected`);
      seen.set(key, failure.current);
    } else {
      if (data.errorCode !== 0) return false;
      const stored = ledger.entries[storedAt];
      invariant(
        stored?.baseOffset === data.baseOffset && stored.epoch === result.leaderEpoch,
        `S112 ${what} got another version than it was committed with`,
      );
      invariant(versions[storedAt] === textOf(expected), `S110 ${what} replaced ${versions[storedAt]}`);
      seen.set(key, record.value && { offset: data.baseOffset, ...result });
    }
    return true;
  };
  attempt();
}

/** The key's version before each committed batch, and after the last. */
function versionsOf({ entries }: Ledger, key: number): string[] {
  const versions = [textOf(null)];
  for (const entry of entries) {
    const record = (entry.records ??= readRecords(entry.bytes))[0]!;
    const version = record.value && { offset: record.offset, leaderEpoch: entry.epoch };
    versions.push(record.key![0] === key ? textOf(version) : versions.at(-1)!);
  }
  return versions;
}

function textOf(version: RecordVersion | null): string {
  return version === null ? "no value" : `offset ${version.offset} of epoch ${version.leaderEpoch}`;
}
