/** The `months` profile: a few active days, with the quiet days between them skipped (S100). */
import { invariant } from "@vitrine/core";
import { createTopic, findCoordinator } from "../clients/client-requests.ts";
import { findTransactionCoordinator } from "../clients/transaction-requests.ts";
import { Absences } from "./absences.ts";
import { Applications } from "./applications.ts";
import { BlockingClient, DAY_MS, type MonthsPorts, OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "./blocking-client.ts";
import { EVENTS, Model, TABLE } from "./model.ts";
import { ReplicaRules } from "./replica-rules.ts";

const SWEEP_MS = 200;

/** Expiry times keep their defaults. Only the sweeps are frequent, and each active day starts a segment. */
export const MONTHS_PROPERTIES = {
  "vitrine.clock.jump.pause.ms": "0",
  "log.retention.check.interval.ms": String(SWEEP_MS),
  "offsets.retention.check.interval.ms": String(SWEEP_MS),
  "transaction.remove.expired.transaction.cleanup.interval.ms": String(SWEEP_MS),
  "log.cleaner.backoff.ms": String(SWEEP_MS),
  "log.cleaner.min.cleanable.ratio": "0.001",
  "log.roll.ms": String(DAY_MS),
  "metadata.log.max.record.bytes.between.snapshots": "1024",
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
  "replica.fetch.wait.max.ms": "500",
};

const BUSY_DAYS = 9;
/** Expiry, a segment roll, and a compaction each for the records, the delete horizon and the marker, with a margin. */
const CLEANUP_DAYS_MAX = 12;
const GAPS_DAYS = [1, 2, 3, 5, 9, 20];
const CLEANUP_GAP_DAYS = 5;
/** Keeps every age further from a whole number of days than the clocks differ, so that expiry is predictable. */
const GAP_EXTRA_MS = 3_600_000;

export class Months {
  readonly applications: Applications;
  readonly #ports: MonthsPorts;
  readonly #client: BlockingClient;
  readonly #model: Model;
  readonly #absences: Absences;
  readonly #replicas: ReplicaRules;

  constructor(ports: MonthsPorts) {
    this.#ports = ports;
    this.#client = new BlockingClient(ports);
    this.#model = new Model(ports, this.#client);
    this.applications = new Applications(ports, this.#client, this.#model);
    this.#absences = new Absences(ports, this.#client);
    this.#replicas = new ReplicaRules(ports.world);
  }

  play(): void {
    this.#createTopics();
    this.#playBusyDays();
    if (this.#absences.isBrokerAway) this.#absences.comeBack();
    this.#skip(DAY_MS + GAP_EXTRA_MS);
    this.#model.joinedGroups.clear();
    this.#skip(30 * DAY_MS + GAP_EXTRA_MS);
    for (let day = 0, leftover; (leftover = this.#replicas.findLeftover()) !== null; day++) {
      invariant(day < CLEANUP_DAYS_MAX, leftover);
      this.applications.trickle();
      this.#skip(CLEANUP_GAP_DAYS * DAY_MS + GAP_EXTRA_MS);
    }
  }

  #createTopics(): void {
    const { rng, world } = this.#ports;
    const requests = new Map([
      [TABLE, createTopic(TABLE, 1, 3, { "cleanup.policy": "compact" })],
      [EVENTS, createTopic(EVENTS, 1, 3, { "cleanup.policy": rng.pick(["delete", "delete", "compact,delete"]) })],
      [OFFSETS_TOPIC, findCoordinator("any")],
      [TRANSACTIONS_TOPIC, findTransactionCoordinator("any")],
    ]);
    this.#settle();
    for (const [topic, request] of requests)
      this.#client.eventually(() => {
        this.#client.send(rng.pick(world.cluster.brokers).id, request);
        return this.#client.partitionOf(topic) ? null : `liveness: ${topic} was never created`;
      });
  }

  #playBusyDays(): void {
    const { rng } = this.#ports;
    const absences = this.#absences;
    for (let day = 0, returnDay = 0; day < BUSY_DAYS; day++) {
      const gapMs = rng.pick(GAPS_DAYS) * DAY_MS + GAP_EXTRA_MS;
      const leaves = !absences.isBrokerAway && day > 0 && day < BUSY_DAYS - 2 && rng.percent(70);
      // The departing broker has the transaction's records, and misses its marker.
      if (rng.percent(leaves ? 90 : 40)) this.applications.beginTransaction();
      if (leaves) {
        absences.leave();
        returnDay = day + rng.pick([1, 3, 4, 5, 6, 7]);
      } else if (absences.isBrokerAway && day === returnDay) absences.comeBack();
      else if (rng.percent(15)) absences.reassign();
      else if (rng.percent(12)) absences.restartSoon();
      this.applications.work();
      this.applications.endTransaction(gapMs);
      this.#skip(gapMs);
    }
  }

  #settle(): void {
    this.#client.eventually(() => this.#absences.findUnrecovered());
  }

  /** Moves on to the next active day, lets every sweep run, and checks the cluster. */
  #skip(gapMs: number): void {
    const { time } = this.#ports;
    this.#settle();
    this.#client.eventually(() => this.#model.findUnfinishedTransaction());
    time.skippedMs += gapMs;
    this.#ports.trace(`day ${Math.floor(time.skippedMs / DAY_MS)}`);
    this.#ports.until(1.1 * SWEEP_MS, () => false);
    this.#client.eventually(() => this.#absences.findUnrecovered() ?? this.#replicas.findUnstable());
    this.#replicas.check();
    this.#model.check();
  }
}
