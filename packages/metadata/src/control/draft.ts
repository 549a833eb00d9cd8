/** A decision in progress. Records are applied to the working image as they are added, so that later steps see them. */
import type { ErrorName, NodeId, Offset, Random, Rejection } from "@vitrine/core";
import { Offset as toOffset, errorCode } from "@vitrine/core";
import { applyRecord } from "../image/apply.ts";
import type { At, ControllerEvent, ControllerSettings } from "../controller-types.ts";
import { type NodeConfigs, effectiveTopicValue } from "../configs/effective-configs.ts";
import type { MetadataImage } from "../image/image.ts";
import { ImageDraft } from "../image/image-draft.ts";
import type { MetadataRecord } from "../image/records.ts";
import type { BrokerSessions } from "./broker-sessions.ts";
import type { LogEnds } from "./log-ends.ts";
import type { StartReports } from "./start-reports.ts";
import type { DiskWitnesses } from "./disk-witnesses.ts";
import type { FitnessJudge } from "./fitness-judge.ts";

/** The controller's context besides the image: settings, randomness, and soft state that a failover discards. */
export interface Control {
  readonly settings: ControllerSettings;
  readonly random: Random;
  readonly sessions: BrokerSessions;
  readonly logEnds: LogEnds;
  readonly starts: StartReports;
  readonly disks: DiskWitnesses;
  readonly fitness: FitnessJudge;
}

export class Draft {
  readonly at: At;
  readonly records: MetadataRecord[] = [];
  readonly events: ControllerEvent[] = [];
  readonly #epoch: number;
  #image: MetadataImage;
  /** One copy for the whole decision. Copying on each of ten thousand additions would take minutes. */
  #working: ImageDraft | null = null;

  constructor(image: MetadataImage, at: At, epoch: number) {
    this.#image = image;
    this.at = at;
    this.#epoch = epoch;
  }

  /** Includes all records added so far. Its maps are mutated until the decision is complete. */
  get image(): MetadataImage {
    return this.#image;
  }

  /** The offset of the next added record. */
  get endOffset(): Offset {
    return toOffset(this.at.nextOffset + this.records.length);
  }

  add(records: readonly MetadataRecord[]): void {
    if (records.length === 0) return;
    for (const record of records) this.records.push(record);
    this.#working ??= new ImageDraft(this.#image);
    for (const record of records) applyRecord(this.#working, record);
    this.#image = this.#working.finish({ offset: this.endOffset, epoch: this.#epoch });
  }

  emit(event: ControllerEvent): void {
    this.events.push(event);
  }
}

/** Characters kept at each end of a long message. */
const MESSAGE_END = 1_000;

/** The message may quote user input and must fit in a Kafka string, so the middle of a long one is elided. */
export function reject(error: ErrorName, message: string): Rejection {
  if (message.length <= 2 * MESSAGE_END) return { error, message };
  return { error, message: `${message.slice(0, MESSAGE_END)}...${message.slice(-MESSAGE_END)}`.toWellFormed() };
}

/** `controller_mutation_rate` is exceeded (KIP-599). The caller sets the throttle time. */
export const OVER_QUOTA: Rejection = reject("THROTTLING_QUOTA_EXCEEDED", "The throttling quota has been exceeded.");

export function errorFields(rejection: Rejection | null): { errorCode: number; errorMessage: string | null } {
  if (rejection === null) return { errorCode: 0, errorMessage: null };
  return { errorCode: errorCode(rejection.error), errorMessage: rejection.message };
}

/** The controller resolves settings cluster-wide, without any broker's overrides. */
export function clusterConfigs(settings: ControllerSettings): NodeConfigs {
  return { brokerId: null, staticConfigs: settings.staticConfigs };
}

/** `unclean.leader.election.enable` in effect for a topic. */
export function uncleanElectionOf(image: MetadataImage, topicName: string, settings: ControllerSettings): boolean {
  return effectiveTopicValue(image, topicName, "unclean.leader.election.enable", clusterConfigs(settings)) === "true";
}

/** Returns null if the broker is registered with this epoch. */
export function checkBrokerEpoch(image: MetadataImage, id: NodeId, epoch: number): Rejection | null {
  const broker = image.brokers.get(id);
  if (!broker) return reject("STALE_BROKER_EPOCH", `Broker ${id} is not registered.`);
  if (broker.epoch !== epoch)
    return reject("STALE_BROKER_EPOCH", `Broker ${id} has epoch ${broker.epoch}, but the request specifies ${epoch}.`);
  return null;
}
