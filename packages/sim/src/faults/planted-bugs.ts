/**
 * Deliberate bugs that test the simulator. They are injected between the state machines and their I/O (disk, log,
 * network), so the product has no switch for them. Each must be caught within its seed budget; otherwise a passing
 * simulation proves nothing (S7). The quorum's planted bugs are in packages/raft/test.
 */
import type { ApiRequest } from "@vitrine/broker";
import { METADATA_LOG, type LogKey, type LogStore, type PartitionLog, type Ticket } from "@vitrine/storage/log";
import { ApiKey, type FetchRequest, type ProduceRequest } from "@vitrine/protocol";
import { ATTRIBUTE, BATCH_AT } from "@vitrine/protocol/batch";
import type { Carrier } from "../cluster/transfer.ts";
import { PLANTED_FITNESS_BUGS } from "./planted-fitness-bugs.ts";
import { groupOverrides, corruptMemberRequest, PLANTED_GROUP_BUGS } from "./planted-group-bugs.ts";
import { monthsOverrides, PLANTED_MONTHS_BUGS } from "./planted-months-bugs.ts";
import { PLANTED_SICK_DISK_BUGS } from "./planted-sick-disk-bugs.ts";
import { corruptShareWrite, PLANTED_SHARE_BUGS } from "./planted-share-bugs.ts";
import {
  corruptPeerResponse,
  corruptPeerRequest,
  corruptTransactionRequest,
  PLANTED_TRANSACTION_BUGS,
  transactionOverrides,
} from "./planted-transaction-bugs.ts";

interface PlantedBugSpec {
  readonly bug: string;
  readonly is: string;
  /** The profile that shows the bug best. */
  readonly profile: string;
  /** One of the seeds from 1 to this number must catch the bug. */
  readonly seeds: number;
  /** A seed that caught it, as `pnpm sim --planted` prints. Default: 1. An outdated value only costs time. */
  readonly firstSeed?: number;
  /** The invariant that must report the bug. Default: any. */
  readonly rule?: string;
}

export const PLANTED_BUGS = [
  { bug: "vote-not-persisted", is: "epoch and vote never reach the disk", profile: "leader", seeds: 40 },
  {
    bug: "counts-before-commit",
    is: "leaders and followers treat unflushed data as durable (KAFKA-10533, 13884)",
    profile: "disk",
    seeds: 10,
  },
  { bug: "disk-lies", is: "the disk reports a commit and loses it in a crash", profile: "crash", seeds: 20 },
  {
    bug: "no-divergence-check",
    is: "logs are considered equal regardless of their epochs (KIP-101)",
    profile: "leader",
    seeds: 40,
    firstSeed: 3,
  },
  {
    bug: "restart-truncates-to-high-watermark",
    is: "a starting replica truncates its log to its high watermark (before KIP-101)",
    profile: "crash",
    seeds: 10,
    firstSeed: 3,
  },
  {
    bug: "forgets-acks",
    is: "a leader does not store which of its records were produced with acks=1",
    profile: "leader",
    seeds: 60,
    firstSeed: 22,
  },
  { bug: "no-duplicate-check", is: "a retried batch is appended twice", profile: "network", seeds: 20, firstSeed: 3 },
  { bug: "high-watermark-is-log-end", is: "appended records are treated as committed", profile: "crash", seeds: 10 },
  { bug: "loses-batches", is: "one append in thirty is dropped", profile: "no-fault", seeds: 10 },
  { bug: "skips-on-read", is: "one read in twenty begins one batch late", profile: "no-fault", seeds: 10 },
  { bug: "acknowledges-early", is: "acks=all is treated as acks=1", profile: "crash", seeds: 10, firstSeed: 2 },
  {
    bug: "fetch-position-counts-as-durable",
    is: "a follower's unflushed fetch offset advances the high watermark",
    profile: "disk",
    seeds: 20,
    firstSeed: 2,
  },
  { bug: "reads-above-high-watermark", is: "a consumer receives uncommitted records", profile: "crash", seeds: 60 },
  {
    bug: "compaction-drops-newest",
    is: "one compaction chunk in three loses its last batch",
    profile: "compact",
    seeds: 10,
  },
  {
    bug: "timeouts-by-wall-clock",
    is: "a wall clock change shifts every timeout",
    profile: "clocks",
    seeds: 20,
    firstSeed: 2,
  },
  {
    bug: "compressed-batches-overtaken",
    is: "later batches overtake a batch that is being validated",
    profile: "no-fault",
    seeds: 10,
  },
  {
    bug: "missing-file-moves-log-start",
    is: "a replica that lacks an old file starts its log after it, and its followers adopt that start",
    profile: "disk-faults",
    seeds: 20,
    firstSeed: 2,
    rule: "S81",
  },
  {
    bug: "unknown-logs-are-deleted",
    is: "a sole broker without its metadata file deletes every log as a stray",
    profile: "disk-faults",
    seeds: 20,
    firstSeed: 5,
    rule: "S86",
  },
  {
    bug: "returning-disk-is-trusted",
    is: "a restarted broker stays eligible to lead without a comparison of its logs",
    profile: "returning-disk",
    seeds: 20,
    rule: "S22",
  },
  {
    bug: "unreadable-file-is-empty",
    is: "partitions start empty after every broker has set their file aside",
    profile: "returning-disk",
    seeds: 20,
    rule: "S22",
  },
  {
    bug: "conditions-race",
    is: "a condition overlooks the writes that are not committed yet",
    profile: "conditions",
    seeds: 10,
  },
  ...PLANTED_TRANSACTION_BUGS,
  ...PLANTED_SICK_DISK_BUGS,
  ...PLANTED_FITNESS_BUGS,
  ...PLANTED_GROUP_BUGS,
  ...PLANTED_SHARE_BUGS,
  ...PLANTED_MONTHS_BUGS,
] as const satisfies readonly PlantedBugSpec[];

export type PlantedBug = (typeof PLANTED_BUGS)[number]["bug"];

export type Bugs = ReadonlySet<PlantedBug>;

/** All seeds of the bug's budget, starting with the one that is known to catch it. */
export function seedsFor({ seeds, firstSeed = 1 }: PlantedBugSpec): number[] {
  return Array.from({ length: seeds }, (_, at) => ((firstSeed - 1 + at) % seeds) + 1);
}

/** A proxy for `target` whose properties can be overridden. */
function overlay<T extends object>(target: T, overrides: Partial<Record<keyof T, unknown>>): T {
  return new Proxy(target, {
    get(_target, key) {
      const own = Object.getOwnPropertyDescriptor(overrides, key);
      if (own) return own.get ? own.get.call(overrides) : own.value;
      const value: unknown = Reflect.get(target, key, target);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

/** Wraps a store to inject the selected bugs. */
export function plantInStore(store: LogStore, bugs: Bugs): LogStore {
  if (bugs.size === 0) return store;
  const logs = new Map<LogKey, PartitionLog>();
  const wrapped = (log: PartitionLog): PartitionLog => {
    const { key } = log.descriptor;
    const before = logs.get(key);
    if (before) return before;
    const faulty = plantInLog(log, bugs);
    logs.set(key, faulty);
    return faulty;
  };
  for (const log of store.logs.values()) {
    if (bugs.has("restart-truncates-to-high-watermark") && log.descriptor.key !== METADATA_LOG)
      log.truncateTo(log.highWatermark);
    const missing = bugs.has("missing-file-moves-log-start") ? log.damaged.at(-1) : undefined;
    if (missing && missing.upTo <= log.highWatermark) log.setLogStartOffset(missing.upTo);
    wrapped(log);
  }
  let state = store.quorumState;
  return overlay(store, {
    logs,
    create: (descriptor: PartitionLog["descriptor"]) => wrapped(store.create(descriptor)),
    remove: (key: LogKey) => {
      logs.delete(key);
      store.remove(key);
    },
    ...(bugs.has("vote-not-persisted")
      ? {
          get quorumState() {
            return state;
          },
          saveQuorumState: (saved: NonNullable<typeof state>) => void (state = saved),
        }
      : {}),
    ...(bugs.has("unreadable-file-is-empty") ? { setAsideFileOf: () => null } : {}),
    ...(bugs.has("counts-before-commit") ? { committedTicket: Number.MAX_SAFE_INTEGER as Ticket } : {}),
  });
}

function plantInLog(log: PartitionLog, bugs: Bugs): PartitionLog {
  const isMetadata = log.descriptor.key === METADATA_LOG;
  let appends = 0;
  let reads = 0;
  const overrides = Object.assign(transactionOverrides(log, bugs), groupOverrides(log, bugs));
  Object.assign(overrides, monthsOverrides(log, bugs));
  if (bugs.has("counts-before-commit"))
    for (const name of ["durableEndOffset", "diskEndOffset"])
      Object.defineProperty(overrides, name, { get: () => log.logEndOffset });
  if (bugs.has("no-divergence-check"))
    overrides.epochs = overlay(log.epochs, {
      endOffsetFor: (epoch: number) => ({ epoch, endOffset: Number.MAX_SAFE_INTEGER }),
    });
  if (bugs.has("forgets-acks"))
    overrides.setLeaderWrites = (writes: PartitionLog["leaderWrites"]) => log.setLeaderWrites({ ...writes, marks: [] });
  if (bugs.has("no-duplicate-check")) overrides.producers = overlay(log.producers, { check: () => ({ kind: "ok" }) });
  if (bugs.has("high-watermark-is-log-end") && !isMetadata)
    overrides.setHighWatermark = () => {
      if (log.logEndOffset > log.highWatermark) log.setHighWatermark(log.logEndOffset);
    };
  if (bugs.has("loses-batches") && !isMetadata)
    overrides.append = (batch: Parameters<PartitionLog["append"]>[0]) => {
      appends += 1;
      if (appends % 30 !== 0) log.append(batch);
    };
  let pieces = 0;
  if (bugs.has("compaction-drops-newest"))
    overrides.replace = (...[from, upTo, batches]: Parameters<PartitionLog["replace"]>) => {
      pieces += 1;
      log.replace(from, upTo, pieces % 3 === 0 ? batches.slice(0, -1) : batches);
    };
  if ((bugs.has("skips-on-read") || bugs.has("reads-above-high-watermark")) && !isMetadata)
    overrides.readTail = (spec: Parameters<PartitionLog["readTail"]>[0]) => {
      const upTo = bugs.has("reads-above-high-watermark") ? log.logEndOffset : spec.upTo;
      const read = log.readTail({ ...spec, upTo });
      reads += 1;
      if (read.kind !== "batches" || read.batches.length < 2 || !bugs.has("skips-on-read") || reads % 20 !== 0)
        return read;
      return { ...read, batches: read.batches.slice(1) };
    };
  if (bugs.has("conditions-race"))
    overrides.readTail = (spec: Parameters<PartitionLog["readTail"]>[0]) =>
      log.readTail(spec.isUnshared ? { ...spec, upTo: log.highWatermark } : spec);
  return overlay(log, overrides);
}

/** Injects bugs into inter-broker messages. */
export function plantInCarrier(carrier: Carrier, bugs: Bugs): Carrier {
  if (bugs.size === 0) return carrier;
  return {
    request: (apiKey, apiVersion, body) =>
      carrier.request(apiKey, apiVersion, corruptPeerRequest(apiKey, dropTags(apiKey, body, bugs), bugs)),
    response: (apiKey, apiVersion, body) =>
      carrier.response(apiKey, apiVersion, corruptPeerResponse(apiKey, body, bugs)),
  };
}

/** Drops a registration's log ends, or a fetch's durable end offset, so that the leader uses the fetch offset. */
function dropTags(apiKey: number, body: unknown, bugs: Bugs): unknown {
  if (apiKey === ApiKey.BrokerRegistration && bugs.has("returning-disk-is-trusted"))
    return { ...(body as object), unknownTags: [] };
  if (apiKey !== ApiKey.Fetch || !bugs.has("fetch-position-counts-as-durable")) return body;
  const fetch = body as FetchRequest;
  const topics = fetch.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map(({ unknownTags: _tags, ...partition }) => partition),
  }));
  return { ...fetch, topics };
}

/** Injects bugs into the requests that a broker receives. */
export function plantInRequest(request: ApiRequest, bugs: Bugs): ApiRequest {
  if (request.apiKey !== ApiKey.Produce || !bugs.has("acknowledges-early"))
    return corruptMemberRequest(corruptTransactionRequest(corruptShareWrite(request, bugs), bugs), bugs);
  const body = request.body as ProduceRequest;
  return { ...request, body: { ...body, acks: body.acks === -1 ? 1 : body.acks } };
}

/** Delays compressed produce requests, as if they were validated before being ordered. */
export function delayOf(request: ApiRequest, bugs: Bugs): number {
  if (request.apiKey !== ApiKey.Produce || !bugs.has("compressed-batches-overtaken")) return 0;
  const { records } = (request.body as ProduceRequest).topicData[0]!.partitionData[0]!;
  return (records![BATCH_AT.attributes + 1]! & ATTRIBUTE.compressionMask) === 0 ? 0 : 2;
}
