import { errorCode } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey, type FetchResponse, type ListOffsetsRequest, type ListOffsetsResponse } from "@vitrine/protocol/types";

/**
 * The same engine behind a leader that was just elected. For its first `responseCount` reads the high watermark is
 * still 0: Fetch shows an empty log without an error, and the latest offset is OFFSET_NOT_AVAILABLE (KIP-207).
 */
export function withNewLeader(engine: Engine, responseCount: number): Engine {
  let left = responseCount;
  const call = async (apiKey: number, body: unknown, options: Parameters<Engine["call"]>[2]) => {
    const result = await engine.call<unknown>(apiKey, body, options);
    const isLatestQuery =
      apiKey === ApiKey.ListOffsets && (body as ListOffsetsRequest).topics[0]?.partitions[0]?.timestamp === -1;
    if (!result.ok || (apiKey !== ApiKey.Fetch && !isLatestQuery) || left-- <= 0) return result;
    if (isLatestQuery)
      for (const row of (result.body as ListOffsetsResponse).topics.flatMap(({ partitions }) => partitions))
        Object.assign(row, { errorCode: errorCode("OFFSET_NOT_AVAILABLE"), offset: -1 });
    else
      for (const row of (result.body as FetchResponse).responses.flatMap(({ partitions }) => partitions))
        Object.assign(row, { records: null, highWatermark: 0, lastStableOffset: 0 });
    return result;
  };
  return withCall(engine, call);
}

/** The same engine, whose requests go through `call`. */
export function withCall(engine: Engine, call: (...request: Parameters<Engine["call"]>) => Promise<unknown>): Engine {
  return new Proxy(engine, {
    get(target, name) {
      const value: unknown = name === "call" ? call : Reflect.get(target, name);
      return typeof value === "function" ? (value.bind(target) as unknown) : value;
    },
  });
}
