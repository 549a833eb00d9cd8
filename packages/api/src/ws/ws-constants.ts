/**
 * Protocol constants of `/v1/ws`. They are separate from the frame schemas so that a page does not have to load those.
 */

export const WS_SUBPROTOCOL = "vitrine.v1+json";

/** Followed by a token. Browsers cannot set headers on a WebSocket, so it is offered as a second subprotocol. */
export const WS_BEARER_PREFIX = "vitrine.bearer.";

/** Limits that `welcome` states, and those behind the close codes. */
export const WS_LIMITS = {
  /** Bytes of one frame from a client; beyond it close 4413. */
  frame: 1_048_576,
  subs: 64,
  /** Partitions of one record subscription. */
  partitions: 1_000,
  /** Queue receives in progress on one connection. */
  receives: 64,
  /** Acknowledgements of jobs in progress on one connection, summed over their frames. */
  acknowledgements: 4_000,
  /** Frames per second from a client, excluding credits, pongs, produce and queue frames; beyond it close 4429. */
  messages_per_second: 100,
  hello_ms: 10_000,
  ping_ms: 25_000,
} as const;

export const PRODUCE_LIMITS = {
  /** `produce` frames in progress on one connection. */
  frames: 16,
  /** Per frame. */
  writes: 1_000,
  /** The highest `producer.seq`, which becomes a Kafka producer epoch. */
  seq: 32_766,
} as const;

/** The codes that the client compares, so that a page does not load the whole table. */
export const CLOSE_SHUTDOWN = 4000;
export const CLOSE_UNAUTHENTICATED = 4401;
export const CLOSE_HELLO_TIMEOUT = 4408;

/** 4000-4099: connect again with jitter. Others are final until the user acts. */
export const CLOSE = {
  shutdown: CLOSE_SHUTDOWN,
  idle: 4001,
  pongMissed: 4008,
  metadataChange: 4010,
  identityChange: 4011,
  malformed: 4400,
  unauthenticated: CLOSE_UNAUTHENTICATED,
  forbidden: 4403,
  helloTimeout: CLOSE_HELLO_TIMEOUT,
  duplicateId: 4409,
  frameTooLarge: 4413,
  version: 4426,
  tooMany: 4429,
} as const;

/** Whether to connect again after a close code by oneself: network losses (1006) and 4000-4099. */
export function isReconnectable(code: number): boolean {
  return code < 4100;
}
