/** Reads a range of a replica for a repair, from this node or another one. */
import { Offset, ZERO_UUID } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import { verifyBatchCrc } from "@vitrine/protocol";
import { splitBatches } from "@vitrine/protocol/batch";
import {
  ApiKey,
  type FetchRequest,
  type FetchResponse,
  INTERNAL_OPERATIONS,
  jsonTag,
  type LogRange,
  newFetchRequest,
  newFetchResponse,
  newFetchResponsePartitionData,
  payloadOf,
  REPAIR_TAG,
  tagJson,
} from "@vitrine/protocol/types";
import { joinBatches } from "../log/joined-batches.ts";
import type { Reply } from "../ports.ts";
import type { ColdRead, Runtime } from "../runtime/runtime.ts";
import type { CopyRequest, CopyResult } from "./repair-pass.ts";

const PIECE_BYTES = 1 << 20;
const UNAVAILABLE: CopyResult = { kind: "unavailable" };
const NO_RECORDS = new Uint8Array(0);

/** The result is an input of a later turn. */
export function requestCopy(
  runtime: Runtime,
  key: LogKey,
  { source, from, upTo }: CopyRequest,
  onResult: (result: CopyResult) => void,
): void {
  const { config, network, settings } = runtime;
  const range: LogRange = { key, from, upTo };
  if (source === config.nodeId) return readCopy(runtime, range, (result) => runtime.enqueue(() => onResult(result)));
  const replicaState = { replicaId: config.nodeId, replicaEpoch: -1 };
  const body = { ...newFetchRequest({ replicaState, sessionEpoch: -1 }), unknownTags: [jsonTag(REPAIR_TAG, range)] };
  const request = { apiKey: ApiKey.Fetch, apiVersion: -1, clientId: `repair-${config.nodeId}`, body };
  network.request(source, "repair", request, settings.sessionTimeoutMs, (result) =>
    runtime.enqueue(() => onResult(result.ok ? decodeCopy(result.body as FetchResponse) : UNAVAILABLE)),
  );
}

/** Serves another node's `requestCopy`. Returns false for any other fetch. */
export function serveCopy(runtime: Runtime, request: FetchRequest, reply: Reply): boolean {
  const range = payloadOf(request, INTERNAL_OPERATIONS.copyRange);
  if (range !== null) readCopy(runtime, range, (result) => reply(encodeCopy(result)));
  return range !== null;
}

function readCopy(runtime: Runtime, range: LogRange, onResult: (result: CopyResult) => void): void {
  const { key, from } = range;
  const log = runtime.store.logs.get(key);
  if (!log || from >= log.durableEndOffset) return onResult({ kind: "absent", upTo: range.upTo });
  const upTo = Offset(Math.min(range.upTo, log.durableEndOffset));
  const epochs = log.epochs.entries;
  const onRead = (read: ColdRead) => {
    // After a truncation, the batches may belong to other epochs than those that are sent with them.
    if (log.epochs.entries !== epochs || log.durableEndOffset < upTo) return onResult(UNAVAILABLE);
    // Not `log.damaged`, which may include a file that has been put back since.
    if (!read.ok) return onResult(read.range ? { kind: "absent", upTo: read.range.upTo } : UNAVAILABLE);
    const { batches } = read;
    const last = batches.at(-1);
    const aborted = (read.aborted ?? []).toSorted((a, b) => a.lastOffset - b.lastOffset);
    onResult({
      kind: "copied",
      upTo: last ? Offset(last.meta.lastOffset + 1) : upTo,
      batches,
      aborted,
      epochs,
      endOffset: log.durableEndOffset,
      purgedTo: log.purgedTo,
    });
  };
  const spec = { from, upTo, maxBytes: PIECE_BYTES, includesAborted: true, isForRepair: true };
  const tail = log.readTail(spec);
  if (tail.kind === "out-of-range") onResult({ kind: "absent", upTo: log.logStartOffset });
  else if (tail.kind === "batches") onRead({ ok: true, ...tail });
  else runtime.readCold(log, spec, onRead);
}

function encodeCopy(result: CopyResult): FetchResponse {
  const records = (result.kind === "copied" ? joinBatches(result.batches) : null) ?? NO_RECORDS;
  const responses = [{ topic: "", topicId: ZERO_UUID, partitions: [newFetchResponsePartitionData({ records })] }];
  return { ...newFetchResponse({ responses }), unknownTags: [jsonTag(REPAIR_TAG, { ...result, batches: [] })] };
}

function decodeCopy(response: FetchResponse): CopyResult {
  // An error response has no tag.
  const result = (tagJson(response, REPAIR_TAG) as CopyResult | null) ?? UNAVAILABLE;
  if (result.kind !== "copied") return result;
  const records = response.responses[0]?.partitions[0]?.records ?? NO_RECORDS;
  const { batches } = splitBatches(records);
  const isComplete = batches.reduce((sum, { bytes }) => sum + bytes.length, 0) === records.length;
  return isComplete && batches.every(({ bytes }) => verifyBatchCrc(bytes)) ? { ...result, batches } : UNAVAILABLE;
}
