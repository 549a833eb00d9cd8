/**
 * Runs a text scenario against one partition (node 1 of replicas 1, 2, 3). A line that starts with `>` is a command.
 * The lines after it are the expected output: the result, then the effects. `commands` below lists the commands and
 * their arguments.
 */
import { type BatchMetadata, type NodeId, Offset, Uuid } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import {
  type AlterPartitionOutcome,
  type AppendResult,
  type BrokerLiveness,
  DEFAULT_REPLICATION_SETTINGS,
  type FetchCheck,
  type FollowerFetchPosition,
  type MetadataView,
  Partition,
  type PartitionAssignment,
  type ReplicationEffect,
} from "../src/index.ts";
import { Disk } from "./disk.ts";
import { hasValidCrc, makeBatch, makeMarker } from "./test-batch.ts";

const TOPIC_ID = Uuid("AAAAAAAAAAAAAAAAAAAAAQ");
type Arguments = ReadonlyMap<string, string>;

export class Scenario {
  readonly #disk = new Disk(1);
  readonly #effects: ReplicationEffect[] = [];
  #partition: Partition;
  #nowMs = 0;
  #inFlight: FollowerFetchPosition | null = null;
  #requestId = 0;
  #sequence = 0;
  #assignment: PartitionAssignment = {
    leader: -1,
    leaderEpoch: 0,
    partitionEpoch: 0,
    replicas: [1, 2, 3],
    isr: [1, 2, 3],
    elr: [],
    leaderRecoveryState: 0,
  };
  #liveness = new Map<NodeId, BrokerLiveness>(
    [1, 2, 3].map((id) => [id, { epoch: 100 + id, fenced: false, shuttingDown: false }]),
  );

  constructor() {
    this.#partition = this.#open();
  }

  /** Runs all commands and returns the scenario with their actual output. */
  play(text: string): string {
    const out: string[] = [];
    for (const line of text.split("\n")) {
      if (line.startsWith("#") || line.trim() === "") out.push(line);
      if (!line.startsWith("> ")) continue;
      out.push(
        line,
        ...this.#command(line.slice(2)),
        ...this.#effects.splice(0).map((effect) => `  * ${this.#formatEffect(effect)}`),
      );
    }
    return `${out.join("\n").trimEnd()}\n`;
  }

  #command(line: string): string[] {
    const [name = "", ...rest] = line.trim().split(/\s+/);
    const args: Arguments = new Map(
      rest.map((argument) => [argument.split("=")[0]!, argument.slice(argument.indexOf("=") + 1)]),
    );
    const output = this.#run(name, args);
    return output === null ? [] : [`  ${output}`];
  }

  #run(name: string, args: Arguments): string | null {
    const number = (argument: string, fallback: number) => Number(args.get(argument) ?? fallback);
    const partition = this.#partition;
    switch (name) {
      // leader=1 epoch=3 version=5 isr=1,2 replicas=1,2,3 min=2 fenced=3 stopping=2 registered=2:205 recovering=1
      // mine=101
      case "metadata":
        this.#metadata(args);
        return null;
      // Changes only broker state. Takes the same arguments as `metadata`.
      case "brokers":
        this.#brokers(args);
        partition.updateView(this.#view(args));
        return null;
      // producer=9 of=0 (its epoch) coordinator=3 commits=1 version=2
      case "marker":
        return appended(
          partition.appendMarker({
            producerId: number("producer", 9),
            producerEpoch: number("of", 0),
            coordinatorEpoch: number("coordinator", 0),
            commits: number("commits", 1) === 1,
            transactionVersion: number("version", 2),
            nowMs: this.#nowMs,
          }),
        );
      // value=7 records=2 acks=all|1 epoch=3 producer=9 of=0 sequence=0 transaction=1
      case "append":
        return this.#append(args);
      // Commits all submitted writes.
      case "commit":
        partition.log.setHighWatermark(partition.log.highWatermark);
        this.#disk.submitWrites();
        this.#disk.commit();
        partition.onCommitted(this.#nowMs);
        return null;
      // from=2 offset=5 durable=4 last=3 epoch=3 broker=102
      case "fetch": {
        const from = number("from", 2);
        const offset = number("offset", 0);
        return checkText(
          partition.onFollowerFetch(
            {
              replicaId: from,
              brokerEpoch: number("broker", this.#liveness.get(from)?.epoch ?? 0),
              fetchOffset: Offset(offset),
              durableEndOffset: Offset(number("durable", offset)),
              lastFetchedEpoch: number("last", -1),
              currentLeaderEpoch: number("epoch", partition.leaderEpoch),
              logStartOffset: Offset(number("start", 0)),
            },
            this.#nowMs,
          ),
        );
      }
      // Prints the follower's next fetch position.
      case "next-fetch": {
        this.#inFlight = partition.nextFetch();
        const at = this.#inFlight;
        return at
          ? `offset ${at.fetchOffset} durable ${at.durableEndOffset} last ${at.lastFetchedEpoch} epoch ${at.currentLeaderEpoch}`
          : "nothing";
      }
      // hw=5 start=0 diverging=3:10 error=X records=5@3:71,6@3:72 (offset@epoch:value) corrupt=1
      case "response":
        return this.#respond(args);
      // ok=2,1 version=6 | error=INVALID_UPDATE_VERSION
      case "alter":
        this.#alter(args);
        return null;
      case "wait":
        this.#nowMs += number("ms", 0);
        partition.tick(this.#nowMs);
        return null;
      // Restarts the node from its disk.
      case "crash":
        this.#disk.crash(0);
        this.#partition = this.#open();
        return null;
      case "ends": {
        const { log } = partition;
        const stable = log.lastStableOffset < log.highWatermark ? ` stable ${log.lastStableOffset}` : "";
        return `start ${log.logStartOffset} hw ${log.highWatermark} durable ${log.durableEndOffset} end ${log.logEndOffset}${stable}`;
      }
      case "epochs":
        return (
          partition.log.epochs.entries.map(({ epoch, startOffset }) => `${epoch}@${startOffset}`).join(" ") || "none"
        );
      case "latest": {
        const response = partition.latestOffset({ asReplica: false, currentLeaderEpoch: number("epoch", -1) });
        return response.ok ? String(response.offset) : response.error;
      }
      case "delete": {
        const response = partition.deleteRecordsBefore(number("before", -1));
        return response.ok ? `low watermark ${response.offset}` : response.error;
      }
      // required=5 epoch=3
      case "parked": {
        const status = partition.produceStatus({
          requiredOffset: Offset(number("required", 0)),
          leaderEpoch: number("epoch", partition.leaderEpoch),
        });
        return status.kind === "error" ? status.error : status.kind;
      }
      default:
        throw new Error(`unknown command ${name}`);
    }
  }

  #open(): Partition {
    const store = this.#disk.open();
    const log = store.create({
      key: `${TOPIC_ID}-0` as LogKey,
      topicId: TOPIC_ID,
      partition: 0,
      topicName: "t",
      retentionClass: "delete",
    });
    const settings = { ...DEFAULT_REPLICATION_SETTINGS, replicaLagTimeMaxMs: 1_000 };
    return new Partition({
      topicId: TOPIC_ID,
      topicName: "t",
      index: 0,
      localId: 1,
      log,
      settings,
      markerBatch: makeMarker,
      effects: this.#effects,
    });
  }

  #metadata(args: Arguments): void {
    const assignment = this.#assignment;
    const ids = (argument: string, fallback: readonly number[]) =>
      args.get(argument)?.split(",").map(Number) ?? fallback;
    this.#assignment = {
      leader: Number(args.get("leader") ?? assignment.leader),
      leaderEpoch: Number(args.get("epoch") ?? assignment.leaderEpoch),
      partitionEpoch: Number(args.get("version") ?? assignment.partitionEpoch + 1),
      replicas: ids("replicas", assignment.replicas),
      isr: ids("isr", assignment.isr),
      elr: [],
      leaderRecoveryState: Number(args.get("recovering") ?? 0),
    };
    this.#brokers(args);
    this.#partition.applyMetadata(this.#assignment, this.#view(args));
  }

  #brokers(args: Arguments): void {
    const named = (argument: string, id: NodeId) => args.get(argument)?.split(",").map(Number).includes(id) ?? false;
    const registered = args.get("registered")?.split(":").map(Number);
    for (const [id, broker] of this.#liveness) {
      const epoch = registered?.[0] === id ? registered[1]! : broker.epoch;
      this.#liveness.set(id, { epoch, fenced: named("fenced", id), shuttingDown: named("stopping", id) });
    }
  }

  #view(args: Arguments): MetadataView {
    const mine = args.get("mine");
    const view = { liveness: new Map(this.#liveness), minIsr: Number(args.get("min") ?? 2), nowMs: this.#nowMs };
    return mine === undefined ? view : { ...view, localBrokerEpoch: Number(mine) };
  }

  #append(args: Arguments): string {
    const producer = args.get("producer");
    const sequence = args.get("sequence");
    const { bytes, meta } = makeBatch({
      value: Number(args.get("value") ?? ++this.#sequence),
      records: Number(args.get("records") ?? 1),
      producerEpoch: Number(args.get("of") ?? (producer === undefined ? -1 : 0)),
      isTransactional: args.get("transaction") === "1",
      ...(producer === undefined ? {} : { producerId: Number(producer), baseSequence: Number(sequence) }),
    });
    const epoch = args.get("epoch");
    const acks = args.get("acks") === "1" ? 1 : -1;
    const result = this.#partition.append({
      bytes,
      meta,
      acks,
      nowMs: this.#nowMs,
      ...(epoch === undefined ? {} : { expectedLeaderEpoch: Number(epoch) }),
    });
    return appended(result);
  }

  #respond(args: Arguments): string {
    if (!this.#inFlight) throw new Error("ask first");
    const [epoch, endOffset] = (args.get("diverging") ?? "-1:-1").split(":").map(Number);
    const outcome = this.#partition.onFetchResponse(
      {
        error: (args.get("error") ?? "NONE") as "NONE",
        highWatermark: Number(args.get("hw") ?? 0),
        logStartOffset: Number(args.get("start") ?? 0),
        divergingEpoch: { epoch: epoch!, endOffset: endOffset! },
        records: args.has("records") ? recordsOf(args.get("records")!, args.get("corrupt")) : null,
      },
      this.#inFlight,
      hasValidCrc,
    );
    switch (outcome.kind) {
      case "applied":
        return outcome.advanced ? "applied, more may wait" : "applied";
      case "retry":
        return `retry after ${outcome.error}`;
      case "failed":
      case "stale":
      case "truncated":
        return outcome.kind;
    }
  }

  #alter(args: Arguments): void {
    const error = args.get("error");
    const outcome: AlterPartitionOutcome =
      error === undefined
        ? {
            ok: true,
            leaderId: 1,
            leaderEpoch: this.#partition.leaderEpoch,
            isr: args.get("ok")!.split(",").map(Number),
            partitionEpoch: Number(args.get("version")),
            leaderRecoveryState: 0,
          }
        : { ok: false, error: error as "no-response" };
    this.#partition.onAlterPartition(Number(args.get("request") ?? this.#requestId), outcome, this.#nowMs);
  }

  #formatEffect(effect: ReplicationEffect): string {
    switch (effect.type) {
      case "highWatermark":
        return `high watermark ${effect.highWatermark}`;
      case "alterPartition": {
        this.#requestId = effect.requestId;
        const { newIsrWithEpochs, partitionEpoch } = effect.item;
        return `alter partition to ${newIsrWithEpochs.map(({ brokerId, brokerEpoch }) => `${brokerId}:${brokerEpoch}`).join(",")} at version ${partitionEpoch}`;
      }
      case "isrChanged":
        return `isr ${effect.isr.join(",")} maximal ${effect.maximalIsr.join(",")}`;
      case "roleChanged":
        return `${effect.role} in epoch ${effect.leaderEpoch}`;
      case "truncated":
        return `truncated from ${effect.from} to ${effect.to}`;
      case "discarded":
        return `discarded from ${effect.discard.toOffset} to ${effect.discard.fromOffset}`;
      case "outdated":
        return `outdated at ${effect.logEndOffset}`;
      case "logStart":
        return `log start ${effect.logStartOffset}`;
      case "failed":
        return `failed: ${effect.reason}`;
    }
  }
}

function checkText(check: FetchCheck): string {
  switch (check.kind) {
    case "ok":
      return `read up to ${check.readableEnd}`;
    case "diverging":
      return `diverging: epoch ${check.diverging.epoch} ends at ${check.diverging.endOffset}`;
    case "error":
      return check.error;
  }
}

/**
 * `5@3:71,6@3:72`: batches of one record, offset, epoch and value. `corrupt` names the offset of the one that is
 * damaged.
 */
function recordsOf(text: string, corrupt: string | undefined): Uint8Array {
  const batches = text.split(",").map((item) => {
    const [baseOffset, leaderEpoch, value] = item.split(/[@:]/).map(Number);
    const { bytes }: { bytes: Uint8Array; meta: BatchMetadata } = makeBatch({
      value: value!,
      baseOffset: baseOffset!,
      leaderEpoch: leaderEpoch!,
    });
    if (String(baseOffset) === corrupt) bytes[bytes.length - 1]! ^= 1;
    return bytes;
  });
  const all = new Uint8Array(batches.reduce((sum, bytes) => sum + bytes.length, 0));
  let at = 0;
  for (const bytes of batches) {
    all.set(bytes, at);
    at += bytes.length;
  }
  return all;
}

function appended(result: AppendResult): string {
  if (!result.ok) return `${result.error}: ${result.message}`;
  return `[${result.baseOffset}, ${result.lastOffset}] epoch ${result.leaderEpoch}${result.duplicate ? " duplicate" : ""}`;
}
