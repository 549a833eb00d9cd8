/**
 * The handler interface: a handler receives a decoded request and replies exactly once, immediately or later. It is
 * never awaited.
 */
import type { CompileTopicRegex } from "@vitrine/coordinators/group";
import type { MetadataImage } from "@vitrine/metadata";
import type { FetchSessions } from "@vitrine/replication";
import type { AccessControl } from "../authorization/access-control.ts";
import type { ArrivingBatches } from "../log/arriving-batches.ts";
import type { CompactionRequests } from "../log/compaction-requests.ts";
import type { PurgeLimits } from "../log/purge-limits.ts";
import type { KeyLookups } from "../conditions/key-lookups.ts";
import type { ReadBarrier } from "../conditions/read-barrier.ts";
import type { EchoedWrites } from "../log/echoed-writes.ts";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import type { Groups } from "../groups/groups.ts";
import type { Lifecycle } from "../controller/lifecycle.ts";
import type { Partitions } from "../replicas/partitions.ts";
import type { ApiRequest, Reply, RequestContext } from "../ports.ts";
import type { ProducerIds } from "../controller/producer-ids.ts";
import type { Purgatory } from "../runtime/purgatory.ts";
import type { Quorum } from "../quorum/quorum.ts";
import type { ClientQuotas } from "../quotas/client-quotas.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { Shares } from "../shares/shares.ts";
import type { ClientTelemetry } from "../telemetry/client-telemetry.ts";
import type { Traffic } from "../observability/traffic.ts";
import type { TransactionGate } from "../transactions/transaction-gate.ts";
import type { Transactions } from "../transactions/transactions.ts";
import type { RecordTraces } from "../write-stages/record-traces.ts";
import type { WriteStages } from "../write-stages/write-stages.ts";
import type { BrokerCalls } from "./broker-calls.ts";
import type { ProducerLimits } from "../safeguards/producer-limits.ts";
import type { Repairs } from "../repair/repairs.ts";
import type { DiskHealth } from "../disk-health/disk-health.ts";
import type { HostFitness } from "../fitness/host-fitness.ts";

/** The parts of a broker that handlers use. */
export interface BrokerParts {
  readonly runtime: Runtime;
  readonly access: AccessControl;
  readonly quorum: Quorum;
  readonly channel: ControllerChannel;
  readonly calls: BrokerCalls;
  readonly partitions: Partitions;
  readonly repairs: Repairs;
  readonly purgeLimits: PurgeLimits;
  readonly compactionRequests: CompactionRequests;
  readonly producerLimits: ProducerLimits;
  readonly arriving: ArrivingBatches;
  readonly keyLookups: KeyLookups;
  readonly readBarrier: ReadBarrier;
  readonly echoed: EchoedWrites;
  readonly purgatory: Purgatory;
  readonly sessions: FetchSessions;
  readonly lifecycle: Lifecycle | null;
  readonly disk: DiskHealth;
  readonly fitness: HostFitness;
  /** null on nodes without the broker role. */
  readonly producerIds: ProducerIds | null;
  readonly groups: Groups;
  readonly shares: Shares;
  readonly transactions: Transactions;
  /** All transactional writes to this broker pass through it. */
  readonly gate: TransactionGate;
  readonly traffic: Traffic;
  readonly writeStages: WriteStages;
  readonly traces: RecordTraces;
  readonly quotas: ClientQuotas;
  readonly telemetry: ClientTelemetry;
  /** null: this node has no RE2 engine and rejects regular expressions. */
  readonly compileRegex: CompileTopicRegex | null;
  readonly tlsStoreError: ((dynamic: ReadonlyMap<string, string>) => string | null) | undefined;
  image(): MetadataImage;
}

export type Handler = (parts: BrokerParts, request: ApiRequest, from: RequestContext, reply: Reply) => void;
