/**
 * Kafka's embedded consumer protocol, which members exchange through the coordinator as opaque bytes: a two-byte
 * version, then the message. Newer versions are read as the newest known one, as KIP-429 requires. Bytes that cannot be
 * decoded come from an unknown client and yield null.
 */
import { compareText, type TopicPartition } from "@vitrine/core";
import {
  type ConsumerProtocolAssignment,
  type ConsumerProtocolSubscription,
  DATA_CODECS,
  newConsumerProtocolAssignment,
  newConsumerProtocolSubscription,
  Reader,
  type SchemaCodec,
  Writer,
} from "@vitrine/protocol";

export interface Subscription {
  readonly topics: readonly string[];
  readonly owned: readonly TopicPartition[];
  /** -1 if not reported. */
  readonly generation: number;
  /** `client.rack` (KIP-881); null or absent if not reported. */
  readonly rack?: string | null;
}

export function writeSubscription(
  subscription: Subscription,
  assignor: string,
  userData = stickyData(subscription, assignor),
): Uint8Array {
  const message = newConsumerProtocolSubscription({
    topics: subscription.topics.toSorted(compareText),
    ownedPartitions: byTopic(subscription.owned),
    generationId: subscription.generation,
    rackId: subscription.rack ?? null,
    userData,
  });
  return write(DATA_CODECS.ConsumerProtocolSubscription, message);
}

/** Null if the bytes are malformed. Sticky members report their owned partitions in the user data. */
export function readSubscription(bytes: Uint8Array): Subscription | null {
  const message = read<ConsumerProtocolSubscription>(DATA_CODECS.ConsumerProtocolSubscription, bytes);
  if (message === null) return null;
  const sticky = message.userData === null ? null : readStickyData(message.userData);
  const owned = flatten(message.ownedPartitions);
  return {
    topics: message.topics,
    owned: owned.length > 0 ? owned : (sticky?.owned ?? []),
    generation: message.generationId >= 0 ? message.generationId : (sticky?.generation ?? -1),
    rack: message.rackId,
  };
}

/** For a custom assignor, whose user data is opaque. Null if the bytes are malformed. */
export function readCustomSubscription(bytes: Uint8Array): (Subscription & { userData: Uint8Array | null }) | null {
  const message = read<ConsumerProtocolSubscription>(DATA_CODECS.ConsumerProtocolSubscription, bytes);
  if (message === null) return null;
  const { topics, ownedPartitions, generationId, userData } = message;
  return { topics, owned: flatten(ownedPartitions), generation: generationId, userData };
}

/** The bytes that a leader sends for one member. */
export function writeAssignment(partitions: readonly TopicPartition[], userData: Uint8Array | null = null): Uint8Array {
  const message = newConsumerProtocolAssignment({ assignedPartitions: byTopic(partitions), userData });
  return write(DATA_CODECS.ConsumerProtocolAssignment, message);
}

/** Zero bytes are an empty assignment. Null if the bytes are malformed. */
export function readAssignment(bytes: Uint8Array): TopicPartition[] | null {
  if (bytes.length === 0) return [];
  const message = read<ConsumerProtocolAssignment>(DATA_CODECS.ConsumerProtocolAssignment, bytes);
  return message === null ? null : flatten(message.assignedPartitions);
}

export function readAssignmentUserData(bytes: Uint8Array): Uint8Array | null {
  return read<ConsumerProtocolAssignment>(DATA_CODECS.ConsumerProtocolAssignment, bytes)?.userData ?? null;
}

function write<T>(codec: SchemaCodec<T>, message: T): Uint8Array {
  const writer = new Writer();
  writer.int16(codec.max);
  codec.write(writer, message, codec.max);
  return writer.finish();
}

function read<T>(codec: SchemaCodec<T>, bytes: Uint8Array): T | null {
  for (let version = Math.min(versionOf(bytes), codec.max); version >= codec.min; version--) {
    try {
      const reader = new Reader(bytes);
      reader.int16();
      return codec.read(reader, version);
    } catch {
      // Some clients declare a version and omit its fields (GM36). Later versions only append fields.
    }
  }
  return null;
}

function versionOf(bytes: Uint8Array): number {
  return bytes.length < 2 ? -1 : new Reader(bytes).int16();
}

/**
 * In its user data, `sticky` stores the owned partitions and generation (KIP-54), `cooperative-sticky` only the
 * generation.
 */
function stickyData({ owned, generation }: Subscription, assignor: string): Uint8Array | null {
  if (assignor !== "sticky" && assignor !== "cooperative-sticky") return null;
  const writer = new Writer();
  if (assignor === "sticky") {
    const topics = byTopic(owned);
    writer.int32(topics.length);
    for (const { topic, partitions } of topics) {
      writer.string(topic, false);
      writer.int32(partitions.length);
      for (const partition of partitions) writer.int32(partition);
    }
  }
  writer.int32(generation);
  return writer.finish();
}

function readStickyData(bytes: Uint8Array): { owned: TopicPartition[]; generation: number } | null {
  try {
    const reader = new Reader(bytes);
    if (reader.remaining === 4) return { owned: [], generation: reader.int32() };
    const owned: TopicPartition[] = [];
    for (let topics = reader.int32(); topics > 0; topics--) {
      const topic = reader.string(false);
      for (let count = reader.int32(); count > 0; count--) owned.push({ topic, partition: reader.int32() });
    }
    return { owned, generation: reader.remaining >= 4 ? reader.int32() : -1 };
  } catch {
    return null;
  }
}

function byTopic(partitions: readonly TopicPartition[]): { topic: string; partitions: number[] }[] {
  const topics = new Map<string, number[]>();
  for (const { topic, partition } of partitions) topics.set(topic, [...(topics.get(topic) ?? []), partition]);
  return [...topics].map(([topic, list]) => ({ topic, partitions: list }));
}

function flatten(topics: readonly { topic: string; partitions: readonly number[] }[]): TopicPartition[] {
  return topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })));
}
