/** A decision in progress. Records are applied to the working image as they are added, so that later steps see them. */
import type { ErrorName, NodeId, Offset, Random } from "@vitrine/core";
import { Offset as toOffset, errorCode } from "@vitrine/core";
import { applyRecord } from "../image/apply.ts";
import type { At, ControllerEvent, ControllerSettings } from "../controller-types.ts";
import { type NodeConfigs, effectiveTopicValue } from "../configs/effective-configs.ts";
import type { MetadataImage } from "../image/image.ts";
import { ImageDraft } from "../image/image-draft.ts";
import type { MetadataRecord } from "../image/records.ts";
import type { BrokerSessions } from "./broker-sessions.ts";
import type { LogEnds } from "./log-ends.ts";
import type { DiskWitnesses } from "./disk-witnesses.ts";

/** What the controller has besides the image: settings, chance, and soft state that a new controller starts without. */
export interface Control {
  readonly settings: ControllerSettings;
  readonly random: Random;
  readonly sessions: BrokerSessions;
  readonly logEnds: LogEnds;
  readonly disks: DiskWitnesses;
}

export class Draft {
  readonly at: At;
  readonly records: MetadataRecord[] = [];
  readonly events: ControllerEvent[] = [];
  readonly #epoch: number;
  #image: MetadataImage;
  /** One copy for the whole decision: a copy per addition would make ten thousand of them cost minutes. */
  #working: ImageDraft | null = null;

  constructor(image: MetadataImage, at: At, epoch: number) {
    this.#image = image;
    this.at = at;
    this.#epoch = epoch;
  }

  /** With all that was added so far; its maps go on changing until the decision is made. */
  get image(): MetadataImage {
    return this.#image;
  }

  /** Where the next record added will stand. */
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

  note(event: ControllerEvent): void {
    this.events.push(event);
  }
}

/** An operating error on its way into a response. */
export interface Refusal {
  readonly error: ErrorName;
  readonly message: string;
}

/** Characters kept at each end of a long message. */
const MESSAGE_END = 1_000;

/** A refusal with a sentence for people. It may quote what somebody sent, and has to fit a string of Kafka's: a long one loses its middle. */
export function refuse(error: ErrorName, message: string): Refusal {
  if (message.length <= 2 * MESSAGE_END) return { error, message };
  return { error, message: `${message.slice(0, MESSAGE_END)}...${message.slice(-MESSAGE_END)}`.toWellFormed() };
}

/** `controller_mutation_rate` is used up (KIP-599); the caller says when to try again. */
export const OVER_QUOTA: Refusal = refuse("THROTTLING_QUOTA_EXCEEDED", "The throttling quota has been exceeded.");

/** The two fields most responses have. */
export function errorFields(refusal: Refusal | null): { errorCode: number; errorMessage: string | null } {
  if (refusal === null) return { errorCode: 0, errorMessage: null };
  return { errorCode: errorCode(refusal.error), errorMessage: refusal.message };
}

/** The controller's view of settings: that of the cluster, not of one broker. */
export function clusterConfigs(settings: ControllerSettings): NodeConfigs {
  return { brokerId: null, staticConfigs: settings.staticConfigs };
}

/** `unclean.leader.election.enable` in effect for a topic. */
export function uncleanElectionOf(image: MetadataImage, topicName: string, settings: ControllerSettings): boolean {
  return effectiveTopicValue(image, topicName, "unclean.leader.election.enable", clusterConfigs(settings)) === "true";
}

/** Null where the broker is registered with that epoch. */
export function checkBrokerEpoch(image: MetadataImage, id: NodeId, epoch: number): Refusal | null {
  const broker = image.brokers.get(id);
  if (!broker) return refuse("STALE_BROKER_EPOCH", `Broker ${id} is not registered.`);
  if (broker.epoch !== epoch)
    return refuse("STALE_BROKER_EPOCH", `Broker ${id} has epoch ${broker.epoch}, but the request specifies ${epoch}.`);
  return null;
}
