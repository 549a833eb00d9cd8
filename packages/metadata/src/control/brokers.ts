/**
 * Broker registration, fencing, unfencing and unregistration. A registration starts fenced, unless it resumes an
 * incarnation that was never fenced (M97). The broker epoch is the offset of the registration record.
 */
import { errorCode, type ErrorName, type NodeId, type Rejection } from "@vitrine/core";
import type { Command, ReplyOf } from "../controller-types.ts";
import { featureRanges, supportedBy } from "../features.ts";
import { hostFaultsTag } from "../fitness-report.ts";
import { enableAutomaticFeatures } from "./features.ts";
import {
  type BrokerRegistration,
  configOf,
  CORDONED_DIRS,
  elrEnabled,
  isCordoned,
  type MetadataImage,
} from "../image/image.ts";
import {
  BROKER_RESOURCE,
  brokerRegistrationChangeRecord,
  configRecord,
  registerBrokerRecord,
  unregisterBrokerRecord,
} from "../image/records.ts";
import {
  type BrokerRegistrationRequest,
  INTERNAL_OPERATIONS,
  jsonTag,
  payloadOf,
  START_REPORT_TAG,
  type StartReport,
  type StartVerdict,
} from "@vitrine/protocol/types";
import { type Control, type Draft, errorFields, reject } from "./draft.ts";
import { addLoss, incompleteLeader } from "./losses.ts";
import { updatePartitions } from "./partition-updates.ts";
import { ReturningBroker } from "./returning-broker.ts";
import { Start } from "./start-reports.ts";
import { inheritedFaults } from "./unfit-brokers.ts";

export function registerBroker(
  control: Control,
  draft: Draft,
  { request }: Command<"registerBroker">,
): ReplyOf<"registerBroker"> {
  const known = draft.image.brokers.get(request.brokerId);
  const rejection = checkRegistration(control, draft, request, known);
  if (rejection) return registrationReply(rejection.error, -1);
  // A retried registration of the same incarnation keeps its epoch (KAFKA-16952).
  const repeated = known !== undefined && known.incarnationId === request.incarnationId;
  const report = payloadOf(request, INTERNAL_OPERATIONS.reportStart);
  let cleanShutdown = known !== undefined && hasIntactDirectory(known, request, report);
  let logsBehind = 0;
  if (report !== null && !repeated) {
    const start = startOf(control, draft, request, report, cleanShutdown);
    // An earlier controller received the logs, so the broker must send them again.
    if (start === null) return registrationReply("NOT_CONTROLLER", -1);
    // A directory that was restored from a snapshot looks intact to its own process. Only its peers' logs show that
    // it is behind, so it waits for their reports; otherwise it could lead with a log that lacks committed records.
    // A broker without an intact directory loses its eligibility below, and has nothing to prove.
    const returning = cleanShutdown ? new ReturningBroker(control, draft, request.brokerId, start) : null;
    const awaitedPeers = returning?.awaitedPeers() ?? [];
    if (awaitedPeers.length > 0) return registrationReply("REPLICA_NOT_AVAILABLE", -1, { awaitedPeers });
    // The partitions that have no peer to compare with are then suspect too.
    if (returning?.hasLostCommittedRecords()) cleanShutdown = start.isIntact = false;
    logsBehind = returning?.compareLogs() ?? 0;
    start.registeredAtMs = draft.at.nowMs;
  }
  const brokerEpoch = repeated ? known.epoch : draft.endOffset;
  // After a full cluster restart, the old incarnation was never fenced. Resuming it avoids three changes per partition
  // to leave and rejoin the ISR.
  const resumes = !repeated && cleanShutdown && known?.fenced === false && !known.inControlledShutdown;
  const fenced = repeated ? known.fenced : !resumes;
  const faults = inheritedFaults(known);
  draft.add([
    registerBrokerRecord({
      brokerId: request.brokerId,
      isMigratingZkBroker: false,
      incarnationId: request.incarnationId,
      brokerEpoch,
      endPoints: request.listeners.map(({ name, host, port, securityProtocol }) => ({
        name,
        host,
        port,
        securityProtocol,
      })),
      features: request.features.map((feature) => ({ ...feature })),
      rack: request.rack === "" ? null : request.rack,
      fenced,
      inControlledShutdown: repeated && known.inControlledShutdown,
      logDirs: [...request.logDirs],
      cordonedLogDirs: null,
      ...(faults.length > 0 && { unknownTags: [hostFaultsTag(faults)] }),
    }),
  ]);
  enableAutomaticFeatures(draft);
  if (repeated) return registrationReply("NONE", brokerEpoch);

  control.sessions.begin(request.brokerId, draft.at.nowMs);
  forgetReports(control, request.brokerId);
  if (!resumes) {
    // A lossy broker leaves the ELR as well as the ISR, even if it is a partition's only replica: its log is no longer
    // known to have the committed records, so electing it must count as unclean.
    const leaving = new Set([request.brokerId]);
    updatePartitions(control, draft, { leaving, ...(cleanShutdown ? {} : { lossy: leaving }) });
  }
  if (!cleanShutdown && !elrEnabled(draft.image)) reportLastIsrMember(control, draft, request.brokerId);
  draft.emit({ type: "broker-registered", brokerId: request.brokerId, brokerEpoch, cleanShutdown });
  const isIntact = cleanShutdown || known === undefined;
  if (!isIntact) draft.emit({ type: "directory-incomplete", brokerId: request.brokerId });
  return registrationReply("NONE", brokerEpoch, report && { isIntact, logsBehind });
}

/** What a broker has reported about disks and peers holds only while that process is an active member. */
function forgetReports({ disks, fitness }: Control, id: NodeId): void {
  disks.forget(id);
  fitness.forget(id);
}

function registrationReply(
  error: ErrorName,
  brokerEpoch: number,
  verdict: StartVerdict | null = null,
): ReplyOf<"registerBroker"> {
  const tags = verdict && { unknownTags: [jsonTag(START_REPORT_TAG, verdict)] };
  return { throttleTimeMs: 0, errorCode: errorCode(error), brokerEpoch, ...tags };
}

/**
 * A broker asserts that it has lost no data by naming its previous epoch (KIP-966). One that crashed before it had
 * stored that epoch names the previous incarnation instead. Either may be on a copy of another node's directory.
 */
function hasIntactDirectory(
  known: BrokerRegistration,
  { previousBrokerEpoch, logDirs }: BrokerRegistrationRequest,
  report: StartReport | null,
): boolean {
  const isLatest = previousBrokerEpoch === known.epoch || report?.earlierIncarnations.includes(known.incarnationId);
  return isLatest === true && known.logDirs.every((id) => logDirs.includes(id));
}

/** Returns null if the request is a retry without logs, and this controller does not have them. */
function startOf(
  { starts, sessions }: Control,
  { at: { nowMs }, image }: Draft,
  { brokerId, incarnationId }: BrokerRegistrationRequest,
  { logs }: StartReport,
  isIntact: boolean,
): Start | null {
  const earlier = starts.byBroker.get(brokerId);
  // While it waits, the previous incarnation must stay unfenced to be resumed.
  if (sessions.metadataOffset(brokerId) < 0) sessions.recordContact(brokerId, nowMs);
  if (earlier?.incarnationId === incarnationId && earlier.registeredAtMs === null) {
    earlier.lastRequestMs = nowMs;
    return earlier;
  }
  if (logs === null) return null;
  // A broker that this controller has not fenced itself was fenced before its time.
  const downSinceMs = image.brokers.get(brokerId)?.fenced ? (starts.fencedAtMs.get(brokerId) ?? -Infinity) : nowMs;
  const start = new Start(logs, { incarnationId, reportedAtMs: nowMs, downSinceMs, isIntact });
  starts.byBroker.set(brokerId, start);
  return start;
}

/** Without eligible leader replicas, the last ISR member leads again in a clean election, whatever it has lost. */
function reportLastIsrMember({ starts }: Control, draft: Draft, brokerId: NodeId): void {
  for (const topic of draft.image.topicsById.values())
    for (const [partitionId, partition] of topic.partitions) {
      if (!partition.isr.includes(brokerId)) continue;
      const fromOffset = starts.byBroker.get(brokerId)?.endOf(topic.id, partitionId).logEndOffset ?? 0;
      addLoss(draft, { topic, partitionId, partition }, incompleteLeader(partition, brokerId, fromOffset));
    }
}

function checkRegistration(
  control: Control,
  draft: Draft,
  request: BrokerRegistrationRequest,
  known: BrokerRegistration | undefined,
): Rejection | null {
  const { image } = draft;
  if (request.clusterId !== image.clusterId)
    return reject("INCONSISTENT_CLUSTER_ID", `Expected cluster id ${image.clusterId}, got ${request.clusterId}.`);
  if (request.listeners.length === 0) return reject("INVALID_REGISTRATION", "No listeners specified.");
  const removedDir = configOf(image, "broker", String(request.brokerId)).get(CORDONED_DIRS);
  if (request.logDirs.some((id) => id === removedDir))
    return reject("BROKER_ID_NOT_REGISTERED", `Broker ${request.brokerId} was removed from the cluster.`);
  if (known && known.incarnationId !== request.incarnationId && hasValidSession(control, draft, known))
    return reject("DUPLICATE_BROKER_REGISTRATION", `Another live broker is registered with id ${request.brokerId}.`);
  return checkFeatures(image, request);
}

/**
 * A broker that is shutting down can be replaced before its session expires. So can one that has never sent this
 * controller a heartbeat, because old incarnations are not fenced after a full cluster restart. Only peers with the
 * cluster secret can register.
 */
function hasValidSession(control: Control, draft: Draft, broker: BrokerRegistration): boolean {
  if (broker.fenced || broker.inControlledShutdown || control.sessions.metadataOffset(broker.id) < 0) return false;
  const last = control.sessions.lastContactMs(broker.id);
  return last !== null && draft.at.nowMs - last < control.settings.sessionTimeoutMs;
}

function checkFeatures(image: MetadataImage, request: BrokerRegistrationRequest): Rejection | null {
  const features = featureRanges(request.features);
  for (const [name, level] of image.features) {
    const { min, max } = supportedBy({ features }, name);
    if (level < min || level > max)
      return reject(
        "UNSUPPORTED_VERSION",
        `The cluster runs ${name} ${level}, which broker ${request.brokerId} does not support.`,
      );
  }
  return null;
}

/** Fences brokers in one decision, so that none is elected to replace another. Already fenced brokers are skipped. */
export function fenceBrokers(control: Control, draft: Draft, reasons: ReadonlyMap<NodeId, string>): NodeId[] {
  const fenced: BrokerRegistration[] = [];
  for (const id of reasons.keys()) {
    const broker = draft.image.brokers.get(id);
    if (broker && !broker.fenced) fenced.push(broker);
  }
  if (fenced.length === 0) return [];
  updatePartitions(control, draft, { leaving: new Set(fenced.map((broker) => broker.id)) });
  draft.add(fenced.map((broker) => brokerRegistrationChangeRecord(broker, { fenced: true })));
  for (const { id } of fenced) {
    control.sessions.forgetShutdown(id);
    control.starts.fencedAtMs.set(id, draft.at.nowMs);
    forgetReports(control, id);
    draft.emit({ type: "broker-fenced", brokerId: id, reason: reasons.get(id) ?? "" });
  }
  return fenced.map((broker) => broker.id);
}

/** Fences a broker that refused a connection, unless the report is about an earlier incarnation. */
export function fenceBroker(control: Control, draft: Draft, command: Command<"fenceBroker">): ReplyOf<"fenceBroker"> {
  const broker = draft.image.brokers.get(command.brokerId);
  if (!broker || (command.brokerEpoch !== -1 && command.brokerEpoch !== broker.epoch)) return { fenced: false };
  return { fenced: fenceBrokers(control, draft, new Map([[broker.id, command.reason]])).length > 0 };
}

/** Fences all brokers whose sessions have expired, in one decision. */
export function expireSessions(control: Control, draft: Draft): void {
  const timeoutMs = control.settings.sessionTimeoutMs;
  const expired = new Map<NodeId, string>();
  for (const broker of draft.image.brokers.values()) {
    if (broker.fenced) continue;
    const endMs = control.sessions.endMs(broker.id, timeoutMs);
    if (endMs !== null && draft.at.nowMs >= endMs) expired.set(broker.id, `no heartbeat for ${timeoutMs} ms`);
  }
  fenceBrokers(control, draft, expired);
}

/** Lets a broker that has caught up lead partitions and join ISRs again. */
export function unfenceBroker(control: Control, draft: Draft, broker: BrokerRegistration): void {
  draft.add([brokerRegistrationChangeRecord(broker, { fenced: false })]);
  updatePartitions(control, draft, { unfenced: broker.id });
  draft.emit({ type: "broker-unfenced", brokerId: broker.id });
}

/** UnregisterBroker: permanently removes a broker, and takes its replicas out of every ISR. */
export function unregisterBroker(
  control: Control,
  draft: Draft,
  { request }: Command<"unregisterBroker">,
): ReplyOf<"unregisterBroker"> {
  const broker = draft.image.brokers.get(request.brokerId);
  if (!broker) {
    const unknown = reject("BROKER_ID_NOT_REGISTERED", `Broker ID ${request.brokerId} is not currently registered`);
    return { throttleTimeMs: 0, ...errorFields(unknown) };
  }
  const rejection = isCordoned(draft.image, broker.id) ? completeDrain(draft, broker) : null;
  if (rejection) return { throttleTimeMs: 0, ...errorFields(rejection) };
  updatePartitions(control, draft, { leaving: new Set([broker.id]) });
  draft.add([unregisterBrokerRecord({ brokerId: broker.id, brokerEpoch: broker.epoch })]);
  control.sessions.end(broker.id);
  control.starts.byBroker.delete(broker.id);
  forgetReports(control, broker.id);
  enableAutomaticFeatures(draft);
  return { throttleTimeMs: 0, ...errorFields(null) };
}

/** M171. The cordon narrows to the directory, which a running broker would otherwise register again. */
function completeDrain(draft: Draft, { id, logDirs }: BrokerRegistration): Rejection | null {
  for (const topic of draft.image.topicsById.values())
    for (const [, { replicas }] of topic.partitions)
      if (replicas.includes(id))
        return reject("POLICY_VIOLATION", `Broker ${id} still has replicas; drain it of all topics first.`);
  const resource = { resourceType: BROKER_RESOURCE, resourceName: String(id) };
  const names = [...configOf(draft.image, "broker", String(id)).keys()];
  const valueOf = (name: string) => (name === CORDONED_DIRS ? (logDirs[0] ?? null) : null);
  draft.add(names.map((name) => configRecord({ ...resource, name, value: valueOf(name) })));
  return null;
}
