/** Converts between group records and their format in `__consumer_offsets`. */
import type { GroupLogEntry } from "@vitrine/coordinators/group";
import { decodeGroupRecord, encodeGroupRecord } from "@vitrine/protocol";
import type { TransactionMarker, TransactionProducer, EncodedEntry } from "../coordinators/coordinator-machine.ts";

export const OFFSETS_TOPIC = "__consumer_offsets";

export const GROUP_LOG = {
  topicName: OFFSETS_TOPIC,
  label: "groups",

  write(entry: GroupLogEntry): EncodedEntry {
    switch (entry.type) {
      case "TransactionEnd":
        return { kind: "marker", marker: entry };
      case "TransactionalOffset": {
        const { producerId, producerEpoch, record } = entry;
        return { kind: "record", ...encodeGroupRecord(record), producer: { producerId, producerEpoch } };
      }
      default:
        return { kind: "record", ...encodeGroupRecord(entry), producer: null };
    }
  },

  read(key: Uint8Array, value: Uint8Array | null, producer: TransactionProducer | null): GroupLogEntry | null {
    const record = decodeGroupRecord(key, value);
    // Only offsets are ever written in a transaction.
    return producer && record?.type === "OffsetCommit" ? { type: "TransactionalOffset", ...producer, record } : record;
  },

  readMarker(marker: Omit<TransactionMarker, "transactionVersion">): GroupLogEntry {
    return { type: "TransactionEnd", ...marker, transactionVersion: 0 };
  },
};
