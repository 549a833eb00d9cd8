/** Converts between the state of transactional ids and its record format in `__transaction_state`. */
import { decodeTransactionRecord, encodeTransactionRecord } from "@vitrine/protocol";
import type { TransactionRecord } from "@vitrine/protocol/types";
import type { EncodedEntry } from "../coordinators/coordinator-machine.ts";

export const TRANSACTIONS_TOPIC = "__transaction_state";

export const TRANSACTION_LOG = {
  topicName: TRANSACTIONS_TOPIC,
  label: "transactions",

  write(record: TransactionRecord): EncodedEntry {
    return { kind: "record", ...encodeTransactionRecord(record), producer: null };
  },

  read(key: Uint8Array, value: Uint8Array | null): TransactionRecord | null {
    return decodeTransactionRecord(key, value);
  },

  readMarker(): null {
    return null;
  },
};
