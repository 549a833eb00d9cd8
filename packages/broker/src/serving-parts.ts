/**
 * Assembles the components that serve requests: group and transaction coordinators, share partitions, quotas, fetch
 * sessions and arriving batches.
 */
import { NODE_PRINCIPAL, randomBelow } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import { FetchSessions } from "@vitrine/replication";
import type { AccessControl } from "./authorization/access-control.ts";
import { ArrivingBatches, batchChecksOf } from "./log/arriving-batches.ts";
import { KeyLookups } from "./conditions/key-lookups.ts";
import { ReadBarrier } from "./conditions/read-barrier.ts";
import { EchoedWrites } from "./log/echoed-writes.ts";
import { CompactionRequests } from "./log/compaction-requests.ts";
import { PurgeLimits } from "./log/purge-limits.ts";
import { BrokerCalls } from "./requests/broker-calls.ts";
import type { BrokerOptions } from "./broker-options.ts";
import type { BrokerPart } from "./runtime/broker-part.ts";
import type { ControllerChannel } from "./controller/controller-channel.ts";
import type { CoordinatorHost } from "./coordinators/coordinators.ts";
import { Groups } from "./groups/groups.ts";
import type { Lifecycle } from "./controller/lifecycle.ts";
import type { Partitions } from "./replicas/partitions.ts";
import type { RequestContext } from "./ports.ts";
import { ProducerIds } from "./controller/producer-ids.ts";
import type { Purgatory } from "./runtime/purgatory.ts";
import type { Quorum } from "./quorum/quorum.ts";
import { ClientQuotas } from "./quotas/client-quotas.ts";
import type { BrokerParts } from "./requests/request.ts";
import type { Runtime } from "./runtime/runtime.ts";
import { serveRequest } from "./requests/serve-request.ts";
import { DeadLetterRecovery } from "./shares/dead-letter-recovery.ts";
import { DeadLetters } from "./shares/dead-letters.ts";
import { Shares } from "./shares/shares.ts";
import { ClientTelemetry } from "./telemetry/client-telemetry.ts";
import type { Traffic } from "./observability/traffic.ts";
import { MarkerDelivery } from "./transactions/marker-delivery.ts";
import { TransactionGate } from "./transactions/transaction-gate.ts";
import { Transactions } from "./transactions/transactions.ts";
import type { RecordTraces } from "./write-stages/record-traces.ts";
import type { WriteStages } from "./write-stages/write-stages.ts";
import { ProducerLimits } from "./safeguards/producer-limits.ts";
import { Repairs } from "./repair/repairs.ts";
import type { DiskHealth } from "./disk-health/disk-health.ts";
import type { HostFitness } from "./fitness/host-fitness.ts";

/** The context of the requests that this broker sends to itself. */
const OWN_REQUEST: RequestContext = {
  listener: "local",
  connectionId: "own",
  remote: "own",
  principal: NODE_PRINCIPAL,
};

/** The components that the request-serving components depend on. */
export interface ServedNode {
  readonly runtime: Runtime;
  readonly access: AccessControl;
  readonly quorum: Quorum;
  readonly disk: DiskHealth;
  readonly fitness: HostFitness;
  readonly channel: ControllerChannel;
  readonly partitions: Partitions;
  readonly purgatory: Purgatory;
  /** null on nodes without the broker role. */
  readonly lifecycle: Lifecycle | null;
  readonly traffic: Traffic;
  readonly writeStages: WriteStages;
  readonly traces: RecordTraces;
  readonly image: () => MetadataImage;
  readonly brokerEpoch: () => number;
}

export interface Serving {
  readonly parts: BrokerParts;
  readonly coordinators: readonly CoordinatorHost[];
  /** The components in the order in which they receive ticks and metadata changes. */
  readonly list: readonly BrokerPart[];
}

export function servingParts(node: ServedNode, options: BrokerOptions): Serving {
  const { runtime, channel, partitions, image, brokerEpoch, purgatory, lifecycle } = node;
  const { random, compileTopicRegex: compileRegex = null } = options;
  const groups = new Groups(runtime, channel, image, compileRegex);
  const producerIds = lifecycle === null ? null : new ProducerIds(runtime, channel, brokerEpoch);
  const calls = new BrokerCalls(runtime, (request, reply) => serveRequest(parts, request, OWN_REQUEST, reply));
  const delivery = new MarkerDelivery(runtime, calls, image);
  const transactions = new Transactions({ runtime, channel, image, producerIds, delivery });
  const gate = new TransactionGate(runtime, calls, (id) => transactions.coordinatorOf(id));
  const quotas = new ClientQuotas(runtime.settings.quotas);
  const telemetry = new ClientTelemetry(image(), { random, maxBytes: runtime.settings.telemetryMaxBytes });
  const sessions = new FetchSessions({
    newSessionId: () => 1 + randomBelow(random, 0x7ffffffe),
    onChange: (changeKey) => purgatory.touch(changeKey),
  });
  const deadLetters = new DeadLetters({ runtime, access: node.access, calls, checks: batchChecksOf(options), image });
  const recovery = new DeadLetterRecovery(runtime, calls, groups, image);
  const parts: BrokerParts = {
    runtime,
    disk: node.disk,
    fitness: node.fitness,
    access: node.access,
    quorum: node.quorum,
    channel,
    calls,
    partitions,
    repairs: new Repairs(runtime, partitions),
    purgeLimits: new PurgeLimits(runtime, partitions, image),
    compactionRequests: new CompactionRequests(runtime, partitions, image),
    producerLimits: new ProducerLimits(runtime, image),
    arriving: new ArrivingBatches(runtime, partitions, options),
    keyLookups: new KeyLookups(runtime, purgatory, options.conditionKeysMax),
    readBarrier: new ReadBarrier(runtime, purgatory, calls),
    echoed: new EchoedWrites(),
    purgatory,
    sessions,
    lifecycle,
    producerIds,
    groups,
    shares: new Shares({
      runtime,
      calls,
      deadLetters,
      partitions,
      purgatory,
      image,
      coordinatorOf: (id) => groups.coordinatorOf(id),
    }),
    transactions,
    gate,
    traffic: node.traffic,
    writeStages: node.writeStages,
    traces: node.traces,
    quotas,
    telemetry,
    compileRegex,
    tlsStoreError: options.tlsStoreError,
    image,
  };
  return {
    parts,
    coordinators: [groups.host, transactions.host],
    list: [
      groups.host,
      groups,
      transactions.host,
      delivery,
      gate,
      quotas,
      telemetry,
      deadLetters,
      recovery,
      parts.producerLimits,
    ],
  };
}
