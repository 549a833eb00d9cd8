/**
 * Counts the records that this broker wrote as leader and later truncated, and reports them (DW5, DW6).
 * The logs store the reports until the controller has confirmed them, so a restart in between loses none.
 */
import type { Discard } from "@vitrine/core";
import {
  type AlterPartitionResponse,
  ApiKey,
  type DiscardReport,
  DISCARDS_TAG,
  jsonTag,
  newAlterPartitionRequest,
} from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { LogKey, PartitionLog, Ticket } from "@vitrine/storage/log";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import type { Runtime } from "../runtime/runtime.ts";

const INTERVAL_MS = 200;
/** Per request, so that no turn of the controller is long. */
const LOGS_MAX = 250;

export class DiscardReporter {
  /** Since this process started. */
  readonly totals = { records: 0, acknowledgedRecords: 0 };
  readonly #runtime: Runtime;
  readonly #channel: ControllerChannel;
  readonly #brokerEpoch: () => number;
  /**
   * The logs with reports, and the ticket of their last truncation. A report waits for it, because after a crash the
   * broker would otherwise truncate the same records again, and report them twice.
   */
  readonly #waiting = new Map<LogKey, Ticket>();
  #isInFlight = false;
  #nextMs = 0;

  constructor(runtime: Runtime, channel: ControllerChannel, brokerEpoch: () => number) {
    this.#runtime = runtime;
    this.#channel = channel;
    this.#brokerEpoch = brokerEpoch;
    const { logs, committedTicket } = runtime.store;
    for (const [key, log] of logs) if (log.leaderWrites.unreported.length > 0) this.#waiting.set(key, committedTicket);
  }

  onDiscarded({ log, label }: Partition, { fromOffset, toOffset, acknowledged, isExact, newLeaderId }: Discard): void {
    this.totals.records += toOffset - fromOffset;
    this.totals.acknowledgedRecords += acknowledged;
    this.#waiting.set(log.descriptor.key, this.#runtime.store.nextTicket);
    if (acknowledged === 0) return;
    this.#runtime.logger(
      "warn",
      `replica ${label} discarded offsets ${fromOffset} to ${toOffset - 1}, which it wrote as leader and which ` +
        `broker ${newLeaderId} lacks; ${isExact ? "" : "up to "}${acknowledged} of them were produced with acks=0 ` +
        "or acks=1. Use acks=all for records that must survive a leader change",
    );
  }

  nextDeadlineMs(): number {
    return this.#isInFlight || this.#waiting.size === 0 ? Infinity : this.#nextMs;
  }

  tick(): void {
    const { nowMs, config, settings } = this.#runtime;
    if (nowMs < this.nextDeadlineMs()) return;
    this.#nextMs = nowMs + INTERVAL_MS;
    const brokerEpoch = this.#brokerEpoch();
    const sent = new Map(this.#dueLogs().map((log) => [log, log.leaderWrites.unreported]));
    if (sent.size === 0 || brokerEpoch < 0) return;
    const reports = [...sent].flatMap(([{ descriptor }, discards]) =>
      discards.map((discard): DiscardReport => ({
        topicId: descriptor.topicId,
        partition: descriptor.partition,
        discard,
      })),
    );
    const request = newAlterPartitionRequest({ brokerId: config.nodeId, brokerEpoch });
    const body = { ...request, unknownTags: [jsonTag(DISCARDS_TAG, reports)] };
    this.#isInFlight = true;
    this.#channel.call(ApiKey.AlterPartition, body, settings.sessionTimeoutMs, (result) => {
      this.#isInFlight = false;
      const response = result.ok ? (result.body as AlterPartitionResponse) : null;
      if (response?.errorCode !== 0) return;
      for (const [log, discards] of sent) this.#confirm(log, discards);
    });
  }

  #dueLogs(): PartitionLog[] {
    const { logs, committedTicket } = this.#runtime.store;
    const due: PartitionLog[] = [];
    for (const [key, ticket] of this.#waiting) {
      const log = logs.get(key);
      if (log === undefined) this.#waiting.delete(key);
      else if (ticket <= committedTicket) due.push(log);
      if (due.length === LOGS_MAX) break;
    }
    return due;
  }

  #confirm(log: PartitionLog, discards: readonly Discard[]): void {
    const { key } = log.descriptor;
    if (this.#runtime.store.logs.get(key) !== log) return;
    const unreported = log.leaderWrites.unreported.filter((discard) => !discards.includes(discard));
    log.setLeaderWrites({ ...log.leaderWrites, unreported });
    if (unreported.length === 0) this.#waiting.delete(key);
  }
}
