/** Codecs of Vitrine's private record types in `__consumer_offsets`. The format is permanent (GC120). */
import { ProtocolError } from "../protocol-error.ts";
import { Reader } from "../reader.ts";
import type { ShareStatePage, ShareStateRecord } from "../share-group-record.ts";
import { storedStateName } from "../share-state-messages.ts";
import { type ShareStateRange, STORED_STATE } from "../share-state.ts";
import { numbersTag, tagNumber } from "../tags.ts";
import { Writer } from "../writer.ts";

const PAGE_TYPE = 10_000;
const EPOCH_TYPE = 10_001;
const VERSION = 0;
const NO_TAGS = 0;
const FAILED_ATTEMPTS_FIELD = 0;
const RANGE_BYTES_MIN = 29;

const writer = new Writer();

export function encodeShareStateRecord(record: ShareStateRecord): { key: Uint8Array; value: Uint8Array | null } {
  writer.reset();
  if (record.type === "ShareStatePage") {
    writer.int16(PAGE_TYPE);
    writer.string(record.key.groupId, false);
    writer.uuid(record.key.topicId);
    writer.int32(record.key.partition);
    writer.int32(record.key.slot);
  } else writer.int16(EPOCH_TYPE);
  const key = writer.finish();
  if (record.value === null) return { key, value: null };
  writer.int16(VERSION);
  if (record.type === "ShareStatePage") writePage(record.value);
  else writer.int32(record.value.stateEpoch);
  const failedAttempts = record.type === "ShareStatePage" && record.value.totals.failedAttempts;
  const tags = failedAttempts ? [numbersTag(FAILED_ATTEMPTS_FIELD, [failedAttempts])] : [];
  writer.uvarint(tags.length);
  writer.unknownTags(tags, 0, Infinity);
  return { key, value: writer.finish() };
}

/** `key` is positioned after the type. Returns null for any other type. */
export function decodeShareStateRecord(type: number, key: Reader, value: Uint8Array | null): ShareStateRecord | null {
  if (type === EPOCH_TYPE) return { type: "ShareStateEpoch", value: value && { stateEpoch: bodyOf(value).int32() } };
  if (type !== PAGE_TYPE) return null;
  return {
    type: "ShareStatePage",
    key: { groupId: key.string(false), topicId: key.uuid(), partition: key.int32(), slot: key.int32() },
    value: value && readPage(bodyOf(value)),
  };
}

function bodyOf(value: Uint8Array): Reader {
  const reader = new Reader(value);
  const version = reader.int16();
  if (version !== VERSION)
    throw new ProtocolError(`share state records have no version ${version}`, "UNSUPPORTED_VERSION");
  return reader;
}

function writePage(page: ShareStatePage): void {
  writer.int64(page.serial);
  writer.int32(page.stateEpoch);
  writer.int32(page.leaderEpoch);
  writer.int64(page.sequence);
  writer.int64(page.readSequence);
  writer.int64(page.startOffset);
  writer.int64(page.totals.accepted);
  writer.int64(page.totals.failed);
  writer.int64(page.totals.lost);
  writer.arrayLength(page.ranges.length, true);
  for (const range of page.ranges) {
    writer.int64(range.firstOffset);
    writer.int64(range.lastOffset);
    writer.int8(STORED_STATE[range.state]);
    writer.int16(range.deliveryCount);
    writer.int64(range.availableAtMs);
    writer.nullableString(range.reason, true);
    writer.uvarint(NO_TAGS);
  }
}

function readPage(reader: Reader): ShareStatePage {
  const page = {
    serial: reader.int64(),
    stateEpoch: reader.int32(),
    leaderEpoch: reader.int32(),
    sequence: reader.int64(),
    readSequence: reader.int64(),
    startOffset: reader.int64(),
    totals: { accepted: reader.int64(), failed: reader.int64(), lost: reader.int64() },
    ranges: Array.from({ length: reader.arrayLength(true, RANGE_BYTES_MIN) }, () => readRange(reader)),
  };
  const failedAttempts = tagNumber({ unknownTags: reader.unknownTags() ?? [] }, FAILED_ATTEMPTS_FIELD);
  return failedAttempts === null ? page : { ...page, totals: { ...page.totals, failedAttempts } };
}

function readRange(reader: Reader): ShareStateRange {
  const firstOffset = reader.int64();
  const lastOffset = reader.int64();
  const code = reader.int8();
  const state = storedStateName(code);
  if (state === null) throw new ProtocolError(`a share state record has the unknown delivery state ${code}`);
  const deliveryCount = reader.int16();
  const availableAtMs = reader.int64();
  const reason = reader.nullableString(true);
  reader.unknownTags();
  return { firstOffset, lastOffset, state, deliveryCount, availableAtMs, reason };
}
