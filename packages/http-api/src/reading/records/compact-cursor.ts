/**
 * The compact cursor form, used for event ids of streams with many partitions: `b:` and base64url-encoded varints
 * (partition, offset, epoch + 1), then `~` and a prefix of the topic id, as in the text form.
 */
import type { Position } from "@vitrine/core";
import { type Cursor, fitsProtocol, positionsByTopic, splitTopic } from "@vitrine/api";

/** `topicId` is the default for positions without one. */
export function encodeCompactCursor(cursor: Cursor, topicId?: string): string {
  return Array.from(
    positionsByTopic(cursor, topicId),
    ([topic, positions]) => `b:${encodePositions(positions)}${topic === "" ? "" : `~${topic}`}`,
  ).join(",");
}

function encodePositions(positions: Cursor): string {
  const bytes: number[] = [];
  const varint = (value: number) => {
    let rest = value;
    while (rest > 127) {
      bytes.push((rest % 128) | 128);
      rest = Math.floor(rest / 128);
    }
    bytes.push(rest);
  };
  for (const [partition, { offset, epoch }] of positions) {
    varint(partition);
    varint(offset);
    varint(epoch + 1);
  }
  return Buffer.from(bytes).toString("base64url");
}

/** Parses a compact cursor; null if the text is not one. */
export function decodeCompactCursor(text: string): Cursor | null {
  const cursor = new Map<number, Position>();
  for (const part of text.split(",")) {
    const { text: encoded, topic } = splitTopic(part);
    const positions = encoded === null ? null : decodePositions(encoded);
    if (positions === null) return null;
    for (const [partition, position] of positions)
      cursor.set(partition, topic === undefined ? position : { ...position, topic });
  }
  return cursor;
}

function decodePositions(text: string): Cursor | null {
  if (!/^b:[A-Za-z0-9_-]+$/.test(text)) return null;
  const bytes = Buffer.from(text.slice(2), "base64url");
  const numbers: number[] = [];
  let value = 0;
  let scale = 1;
  for (const byte of bytes) {
    value += (byte & 127) * scale;
    if (!Number.isSafeInteger(value)) return null;
    scale *= 128;
    if (byte < 128) {
      numbers.push(value);
      value = 0;
      scale = 1;
    }
  }
  if (scale !== 1 || numbers.length % 3 !== 0) return null;
  const cursor = new Map<number, Position>();
  for (let i = 0; i < numbers.length; i += 3) {
    const position = { offset: numbers[i + 1]!, epoch: numbers[i + 2]! - 1 };
    if (!fitsProtocol(numbers[i]!, position)) return null;
    cursor.set(numbers[i]!, position);
  }
  return cursor;
}
