/** Checks each acks=all response as the client receives it: its offset must be committed and stored on enough disks. */
import { invariant } from "@vitrine/core";
import { readRecords } from "@vitrine/protocol";
import { partitionKey, type World } from "./world.ts";

const decoder = new TextDecoder();

export interface Acknowledged {
  readonly topicId: string;
  readonly partition: number;
  readonly baseOffset: number;
  readonly values: readonly string[];
}

/** S41: the batch is committed unchanged at the acknowledged offset, on at least min.insync.replicas disks. */
export function checkAcknowledged(world: World, acknowledged: Acknowledged): void {
  const key = partitionKey(acknowledged.topicId, acknowledged.partition);
  const ledger = world.ledger(key);
  const { baseOffset, values } = acknowledged;
  const entry = ledger.at(baseOffset);
  invariant(
    entry,
    `S41 ${ledger.name}:${baseOffset} was acknowledged, but no replica shows it as committed (up to ${ledger.end})`,
  );
  const stored = readRecords(entry.bytes).map((record) => decoder.decode(record.value ?? new Uint8Array(0)));
  invariant(
    stored.join() === values.join(),
    `S41 ${ledger.name}:${baseOffset} was acknowledged for ${values.join()}, but holds ${stored.join()}`,
  );
  const disks = world.cluster.brokers.filter(
    (node) =>
      node.options.disk.durableEnd(key) >= entry.end || world.hasNewDisk(node.id) || world.rolledBack.has(node.id),
  );
  invariant(
    disks.length >= world.minInsyncReplicas,
    `S41 ${ledger.name}:${baseOffset} was acknowledged, but only ${disks.length} disks hold it (min.insync.replicas ${world.minInsyncReplicas})`,
  );
}
