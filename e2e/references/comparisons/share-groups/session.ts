/** A share session on its own connection. It tracks the epoch, and reduces responses to what a consumer acts on. */
import type { Uuid } from "@vitrine/core";
import * as wire from "@vitrine/protocol";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import { type Client, errorName } from "./client.ts";

export const TYPE = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;
export const NO_ACQUISITION = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0 } as const;

export type Acknowledgement = readonly [firstOffset: number, lastOffset: number, ...types: number[]];

export interface SessionRequest extends Partial<wire.ShareFetchRequest> {
  readonly version?: number;
  readonly acknowledgements?: readonly Acknowledgement[];
}

export interface SessionResult {
  /** Each with its scope: the request, a partition's fetch, or a partition's acknowledgements. */
  readonly errors: readonly string[];
  readonly lockDurationMs: number;
  readonly acquired: readonly (readonly [firstOffset: number, lastOffset: number, deliveryCount: number])[];
  /** The acquired records that the response contains. Kafka also sends the batches between acquired ranges. */
  readonly records: readonly string[];
}

export class Session {
  readonly client: Client;
  epoch = 0;
  readonly #ids: { readonly groupId: string; readonly memberId: string };
  readonly #topicId: Uuid;
  readonly #partitionIndex: number;

  constructor(client: Client, groupId: string, memberId: string, topicId: Uuid, partitionIndex = 0) {
    this.client = client;
    this.#ids = { groupId, memberId };
    this.#topicId = topicId;
    this.#partitionIndex = partitionIndex;
  }

  /** With MinBytes 0, the response comes as soon as the partition has been loaded and read. */
  async fetch(fields: SessionRequest = {}): Promise<SessionResult> {
    const limits = { maxWaitMs: 30_000, minBytes: 0, maxBytes: 1 << 20, maxRecords: 500, batchSize: 500 };
    const request = wire.newShareFetchRequest({ ...limits, ...this.#requestOf(fields) });
    const response = await this.client.send("ShareFetch", fields.version ?? 2, request);
    if (response.errorCode === 0) this.epoch = request.shareSessionEpoch + 1;
    const rows = response.responses.flatMap(({ partitions }) => partitions);
    return {
      errors: [
        ...errorsOf("request", [response.errorCode]),
        ...errorsOf(
          "fetch",
          rows.map((row) => row.errorCode),
        ),
        ...errorsOf(
          "acknowledge",
          rows.map((row) => row.acknowledgeErrorCode),
        ),
      ],
      lockDurationMs: response.acquisitionLockTimeoutMs,
      acquired: rows
        .flatMap((row) => row.acquiredRecords)
        .map(({ firstOffset, lastOffset, deliveryCount }) => [firstOffset, lastOffset, deliveryCount]),
      records: rows.flatMap(recordsOf),
    };
  }

  /** Fetches until records are acquired. */
  poll(fields: SessionRequest = {}): Promise<SessionResult> {
    const acquire = async () => {
      const result = await this.fetch({ ...fields, maxWaitMs: 200 });
      return result.acquired.length > 0 ? result : null;
    };
    return waitFor(acquire, { what: `records for ${JSON.stringify(this.#ids)}`, everyMs: 5 });
  }

  async acknowledge(fields: SessionRequest): Promise<SessionResult> {
    const request = wire.newShareAcknowledgeRequest(this.#requestOf(fields));
    const response = await this.client.send("ShareAcknowledge", fields.version ?? 2, request);
    if (response.errorCode === 0) this.epoch = request.shareSessionEpoch + 1;
    const codes = response.responses.flatMap(({ partitions }) => partitions.map((row) => row.errorCode));
    const errors = [...errorsOf("request", [response.errorCode]), ...errorsOf("acknowledge", codes)];
    return { errors, lockDurationMs: response.acquisitionLockTimeoutMs, acquired: [], records: [] };
  }

  #requestOf({ acknowledgements = [], ...fields }: SessionRequest) {
    const acknowledgementBatches = acknowledgements.map(([firstOffset, lastOffset, ...acknowledgeTypes]) => ({
      firstOffset,
      lastOffset,
      acknowledgeTypes,
    }));
    const partitions = [{ partitionIndex: this.#partitionIndex, partitionMaxBytes: 0, acknowledgementBatches }];
    return { ...this.#ids, shareSessionEpoch: this.epoch, topics: [{ topicId: this.#topicId, partitions }], ...fields };
  }
}

function errorsOf(scope: string, codes: readonly number[]): string[] {
  return codes.filter((code) => code !== 0).map((code) => `${scope} ${errorName(code)}`);
}

function recordsOf({ records, acquiredRecords }: wire.ShareFetchResponsePartitionData): string[] {
  return wire.splitBatches(records ?? new Uint8Array()).batches.flatMap(({ bytes, meta }) =>
    wire
      .readRecords(bytes)
      .filter(({ offset }) =>
        acquiredRecords.some((range) => range.firstOffset <= offset && offset <= range.lastOffset),
      )
      .map(({ offset, value }) => `${offset}: ${meta.isControl ? "marker" : Buffer.from(value!).toString()}`),
  );
}
