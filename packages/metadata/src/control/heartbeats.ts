/**
 * Heartbeats and the four states of a broker (Kafka's `BrokerHeartbeatManager`):
 *
 * - FENCED -> UNFENCED once the broker has applied its own registration and requests unfencing.
 * - UNFENCED -> CONTROLLED_SHUTDOWN when it requests shutdown. It transfers its leaderships and leaves every ISR.
 * - CONTROLLED_SHUTDOWN -> SHUTDOWN_NOW once it leads no partition and every active broker has applied the transfer. It
 *   is then fenced.
 */
import { errorCode, unreachable } from "@vitrine/core";
import type { Command, ReplyOf } from "../controller-types.ts";
import { type BrokerRegistration, isActive } from "../image/image.ts";
import { brokerRegistrationChangeRecord } from "../image/records.ts";
import {
  type BrokerHeartbeatRequest,
  DISK_HEALTH_TAG,
  FITNESS_TAG,
  INTERNAL_OPERATIONS,
  jsonTag,
  numberTag,
  payloadOf,
} from "@vitrine/protocol/types";
import { fenceBrokers, unfenceBroker } from "./brokers.ts";
import { checkBrokerEpoch, type Control, type Draft } from "./draft.ts";
import { inAnyIsr, leadsAny, updatePartitions } from "./partition-updates.ts";
import { diskReportOf } from "../disk-report.ts";
import { applyDiskReport } from "./disk-faults.ts";
import { applyFitnessReport } from "./unfit-brokers.ts";

export type BrokerControlState = "FENCED" | "UNFENCED" | "CONTROLLED_SHUTDOWN" | "SHUTDOWN_NOW";

export function brokerHeartbeat(
  control: Control,
  draft: Draft,
  { request }: Command<"brokerHeartbeat">,
): ReplyOf<"brokerHeartbeat"> {
  const stale = checkBrokerEpoch(draft.image, request.brokerId, request.brokerEpoch);
  const broker = draft.image.brokers.get(request.brokerId);
  if (stale || !broker)
    return {
      throttleTimeMs: 0,
      errorCode: errorCode("STALE_BROKER_EPOCH"),
      isCaughtUp: false,
      isFenced: true,
      shouldShutDown: false,
    };
  control.sessions.heartbeat(broker.id, draft.at.nowMs, request.currentMetadataOffset);
  const next = nextState(control, draft, broker, request);
  enter(control, draft, broker, next);
  const disk = next === "UNFENCED" ? diskReportOf(request) : null;
  const needsProbe = disk !== null && applyDiskReport(control, draft, broker, disk);
  const fitness = payloadOf(request, INTERNAL_OPERATIONS.reportFitness);
  if (fitness !== null && next === "UNFENCED") applyFitnessReport(control, draft, broker.id, fitness);
  const unknownTags = [
    ...(needsProbe ? [numberTag(DISK_HEALTH_TAG, 1)] : []),
    // Without this confirmation, a 0.6.0 broker that has faults registers again.
    ...(fitness === null ? [] : [jsonTag(FITNESS_TAG, true)]),
  ];
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    isCaughtUp: caughtUp(broker, request),
    isFenced: next === "FENCED" || next === "SHUTDOWN_NOW",
    shouldShutDown: next === "SHUTDOWN_NOW",
    ...(unknownTags.length > 0 && { unknownTags }),
  };
}

/** A broker must reach its own registration record. It might never reach the end of a busy log (KAFKA-13959). */
function caughtUp(broker: BrokerRegistration, request: BrokerHeartbeatRequest): boolean {
  return request.currentMetadataOffset >= broker.epoch;
}

function nextState(
  control: Control,
  draft: Draft,
  broker: BrokerRegistration,
  request: BrokerHeartbeatRequest,
): BrokerControlState {
  if (broker.fenced) {
    // A broker that was fenced during its shutdown can return only as a new incarnation.
    if (request.wantShutDown || broker.inControlledShutdown) return "SHUTDOWN_NOW";
    return !request.wantFence && caughtUp(broker, request) ? "UNFENCED" : "FENCED";
  }
  if (broker.inControlledShutdown) {
    const offset = control.sessions.controlledShutdownOffset(broker.id, draft.image.offset - 1);
    return !leadsAny(draft, broker.id) && everyActiveBrokerHas(control, draft, offset)
      ? "SHUTDOWN_NOW"
      : "CONTROLLED_SHUTDOWN";
  }
  if (request.wantFence) return request.wantShutDown ? "SHUTDOWN_NOW" : "FENCED";
  if (request.wantShutDown) return inAnyIsr(draft, broker.id) ? "CONTROLLED_SHUTDOWN" : "SHUTDOWN_NOW";
  return "UNFENCED";
}

function everyActiveBrokerHas(control: Control, draft: Draft, offset: number): boolean {
  for (const id of draft.image.brokers.keys())
    if (isActive(draft.image, id) && control.sessions.metadataOffset(id) < offset) return false;
  return true;
}

function enter(control: Control, draft: Draft, broker: BrokerRegistration, next: BrokerControlState): void {
  switch (next) {
    case "FENCED":
      fenceBrokers(control, draft, new Map([[broker.id, "it requested fencing"]]));
      return;
    case "SHUTDOWN_NOW":
      fenceBrokers(control, draft, new Map([[broker.id, "it is shutting down"]]));
      return;
    case "UNFENCED":
      if (broker.fenced) unfenceBroker(control, draft, broker);
      return;
    case "CONTROLLED_SHUTDOWN":
      if (!broker.inControlledShutdown) beginControlledShutdown(control, draft, broker);
      return;
    default:
      unreachable(next);
  }
}

function beginControlledShutdown(control: Control, draft: Draft, broker: BrokerRegistration): void {
  draft.add([brokerRegistrationChangeRecord(broker, { inControlledShutdown: true })]);
  updatePartitions(control, draft, { leaving: new Set([broker.id]) });
  control.sessions.controlledShutdownOffset(broker.id, draft.image.offset - 1);
  draft.emit({ type: "broker-shutting-down", brokerId: broker.id });
}
