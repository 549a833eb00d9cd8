/** Transactions and producer ids. */
import type { ConfigDef } from "@vitrine/core";
import { flag, int, short } from "./notation.ts";

export const TRANSACTIONS: readonly ConfigDef[] = [
  int("transaction.state.log.num.partitions", 50, "Number of partitions of __transaction_state.", { min: 1 }),
  short("transaction.state.log.replication.factor", 3, "Replication factor of __transaction_state.", { min: 1 }),
  int("transaction.state.log.min.isr", 2, "min.insync.replicas of __transaction_state.", { min: 1 }),
  int("transaction.state.log.segment.bytes", 104_857_600, "segment.bytes of __transaction_state.", {
    min: 1,
  }),
  int(
    "transaction.state.log.load.buffer.size",
    5_242_880,
    "Read buffer size for loading a transaction coordinator, in bytes.",
    { min: 1, ignored: true },
  ),
  int(
    "transaction.max.timeout.ms",
    900_000,
    "Maximum transaction timeout that a producer may request, in milliseconds.",
    {
      min: 1,
    },
  ),
  int(
    "transaction.abort.timed.out.transaction.cleanup.interval.ms",
    10_000,
    "Interval between checks for timed-out transactions to abort, in milliseconds.",
    { min: 1 },
  ),
  int(
    "transaction.remove.expired.transaction.cleanup.interval.ms",
    3_600_000,
    "Interval between checks for expired transactional ids, in milliseconds.",
    { min: 1 },
  ),
  flag(
    "transaction.partition.verification.enable",
    true,
    "Whether a leader verifies with the coordinator that a partition is in the transaction before it " +
      "accepts the transaction's records.",
    { dynamic: true },
  ),
  flag(
    "transaction.two.phase.commit.enable",
    false,
    "Whether transactions may take part in a two-phase commit with an external coordinator.",
    { ignored: true },
  ),
  int(
    "transactional.id.expiration.ms",
    604_800_000,
    "Idle time after which a transactional id expires, in milliseconds.",
    { min: 1 },
  ),
  int(
    "add.partitions.to.txn.retry.backoff.ms",
    20,
    "Backoff before retrying to add a partition to a transaction, in milliseconds.",
    { min: 1 },
  ),
  int(
    "add.partitions.to.txn.retry.backoff.max.ms",
    100,
    "Maximum time to keep retrying to add a partition to a transaction, in milliseconds.",
    { min: 0 },
  ),
  int("producer.id.expiration.ms", 86_400_000, "Idle time after which a producer id expires, in milliseconds.", {
    min: 1,
    dynamic: true,
  }),
];
