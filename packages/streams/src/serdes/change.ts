/**
 * Java's format for a table update in a repartition topic. The last byte says which values precede it: the old one, the
 * new one, or both, in which case the new one comes first, after its length as a zigzag varint.
 */
import type { Serde } from "../api/serde.ts";
import type { Change } from "../core/state.ts";
import { storedSerde } from "./stored-json.ts";
import { syncSerdeResult } from "./sync-serde.ts";

const OLD_ONLY = 0;
const NEW_ONLY = 1;
const BOTH = 2;

function varint(length: number): Uint8Array {
  const bytes: number[] = [];
  let rest = length * 2;
  for (; rest > 127; rest >>>= 7) bytes.push((rest & 127) | 128);
  return Uint8Array.of(...bytes, rest);
}

export function changeSerde(serde: Serde<unknown>): Serde<Change<unknown>> {
  const inner = storedSerde(serde);
  return {
    serialize({ newValue, oldValue }, context) {
      const added = newValue === null ? null : syncSerdeResult(inner.serialize(newValue!, context), context.topic);
      const removed = oldValue === null ? null : syncSerdeResult(inner.serialize(oldValue!, context), context.topic);
      if (added !== null && removed !== null)
        return Buffer.concat([varint(added.length), added, removed, Uint8Array.of(BOTH)]);
      const only = added ?? removed;
      if (only === null) throw new TypeError("the value serde returned null for a row of a grouped table");
      return Buffer.concat([only, Uint8Array.of(added === null ? OLD_ONLY : NEW_ONLY)]);
    },
    deserialize(bytes, context) {
      const end = bytes.length - 1;
      const kind = bytes[end];
      let start = 0;
      let split = kind === OLD_ONLY ? 0 : end;
      if (kind === BOTH) {
        let zigzag = 0;
        do zigzag += (bytes[start]! & 127) * 128 ** start;
        while (bytes[start++]! > 127);
        split = start + zigzag / 2;
      }
      if (kind === undefined || kind > BOTH || !Number.isInteger(split) || split > end)
        throw new TypeError("the bytes are not a table update; only the application may write to this topic");
      return {
        newValue:
          kind === OLD_ONLY
            ? null
            : (syncSerdeResult(inner.deserialize(bytes.subarray(start, split), context), context.topic) ?? null),
        oldValue:
          kind === NEW_ONLY
            ? null
            : (syncSerdeResult(inner.deserialize(bytes.subarray(split, end), context), context.topic) ?? null),
        isLatest: true,
      };
    },
  };
}
