/**
 * The heap of the client requests in progress. Their size does not bound it: 8 MB can name a million partitions, each
 * of which gets several objects before the response is encoded. The estimates are well above the measured
 * peaks, because V8 gives up when collections are slow and more than 80% of the heap stays in use.
 */
import { ApiKey, type DescribeConfigsRequest } from "@vitrine/protocol";

const MIB = 2 ** 20;
/** An element of any array, with its part of the response. */
const ELEMENT_BYTES = 550;
const ELEMENT_BYTES_BY_API: ReadonlyMap<number, number> = new Map([
  [ApiKey.Produce, 950],
  [ApiKey.Fetch, 1_100],
  [ApiKey.ShareFetch, 1_100],
]);
/** The response has every setting of a resource, unless the request names some. */
const TOPIC_SETTINGS_BYTES = 4_500;
const BROKER_SETTINGS_BYTES = 40_000;
const BROKER_RESOURCE = 4;

/** The limits on a connection's requests in flight bound these well enough, so they never wait. */
const UNCHARGED_BYTES_MAX = 32 * 1024;
/**
 * For all requests together, and so for one. The objects of a finished request can still occupy the heap while the next
 * one builds its own, so there must be room for two.
 */
const HEAP_SHARE = 0.5;
/** Small requests always have this much, so that a large fetch that waits for records does not delay them. */
const SMALL_HEAP_SHARE = 0.1;
const SMALL_BYTES_MAX = MIB;

export const MEMORY_WAIT_MS_MAX = 30_000;

/** 0 for a request that is not charged. */
export function requestHeapBytes(apiKey: number, body: unknown, elements: number): number {
  let bytes = elements * (ELEMENT_BYTES_BY_API.get(apiKey) ?? ELEMENT_BYTES);
  if (apiKey === ApiKey.DescribeConfigs) {
    const { resources, includeSynonyms } = body as DescribeConfigsRequest;
    for (const { resourceType, configurationKeys } of resources)
      if (!configurationKeys?.length)
        bytes +=
          (resourceType === BROKER_RESOURCE ? BROKER_SETTINGS_BYTES : TOPIC_SETTINGS_BYTES) * (includeSynonyms ? 2 : 1);
  }
  return bytes > UNCHARGED_BYTES_MAX ? bytes : 0;
}

export class RequestMemory {
  /** For one request. */
  readonly bytesMax: number;
  /** A request with more cannot fit, so its decoding stops there. */
  readonly elementsMax: number;
  readonly #heapBytes: number;
  #smallBytes = 0;
  #largeBytes = 0;

  constructor(heapBytes: number) {
    this.#heapBytes = heapBytes;
    this.bytesMax = heapBytes * HEAP_SHARE;
    this.elementsMax = Math.floor(this.bytesMax / ELEMENT_BYTES);
  }

  /** Completes "The client ...". */
  get tooLarge(): string {
    return (
      `sent a request whose lists need more than ${Math.floor(this.bytesMax / MIB)} MiB of memory, half of the broker's ` +
      "heap; split the request, or raise the heap limit with NODE_OPTIONS=--max-old-space-size=MIB"
    );
  }

  fits(bytes: number): boolean {
    if (this.#smallBytes + this.#largeBytes + bytes <= this.#heapBytes * HEAP_SHARE) return true;
    const smallBytesMax = this.#heapBytes * SMALL_HEAP_SHARE;
    if (bytes <= SMALL_BYTES_MAX) return this.#smallBytes + bytes <= smallBytesMax;
    return this.#largeBytes === 0 && this.#smallBytes <= smallBytesMax;
  }

  charge(bytes: number): void {
    if (bytes <= SMALL_BYTES_MAX) this.#smallBytes += bytes;
    else this.#largeBytes += bytes;
  }

  release(bytes: number): void {
    if (bytes <= SMALL_BYTES_MAX) this.#smallBytes -= bytes;
    else this.#largeBytes -= bytes;
  }
}
