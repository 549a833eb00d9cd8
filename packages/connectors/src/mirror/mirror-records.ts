/** MirrorMaker's internal record formats, byte for byte, because other tools read them. */

function text(value: string): Buffer {
  const bytes = Buffer.from(value);
  const length = Buffer.alloc(2);
  length.writeInt16BE(bytes.length);
  return Buffer.concat([length, bytes]);
}

function int(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function long(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(value));
  return bytes;
}

const VERSION = Buffer.alloc(2);

interface KeyAndValue {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Maps the source offset `upstream` to the target offset `downstream`. */
export interface OffsetSync {
  readonly topic: string;
  readonly partition: number;
  readonly upstream: number;
  readonly downstream: number;
}

export function writeOffsetSync({ topic, partition, upstream, downstream }: OffsetSync): KeyAndValue {
  return {
    key: Buffer.concat([text(topic), int(partition)]),
    value: Buffer.concat([long(upstream), long(downstream)]),
  };
}

/** Returns null for a malformed record. */
export function readOffsetSync(key: Uint8Array | null, value: Uint8Array | null): OffsetSync | null {
  if (key === null || value === null || key.length < 6 || value.length !== 16) return null;
  const [name, offsets] = [Buffer.from(key), Buffer.from(value)];
  const length = name.readInt16BE(0);
  if (length < 0 || name.length !== length + 6) return null;
  return {
    topic: name.toString("utf8", 2, 2 + length),
    partition: name.readInt32BE(2 + length),
    upstream: Number(offsets.readBigInt64BE(0)),
    downstream: Number(offsets.readBigInt64BE(8)),
  };
}

export interface Checkpoint extends OffsetSync {
  readonly group: string;
  readonly metadata: string;
}

export function writeCheckpoint({ group, topic, partition, upstream, downstream, metadata }: Checkpoint): KeyAndValue {
  return {
    key: Buffer.concat([text(group), text(topic), int(partition)]),
    value: Buffer.concat([VERSION, long(upstream), long(downstream), text(metadata)]),
  };
}

export function writeHeartbeat(source: string, target: string, timestampMs: number): KeyAndValue {
  return { key: Buffer.concat([text(source), text(target)]), value: Buffer.concat([VERSION, long(timestampMs)]) };
}
