import { createParser } from "eventsource-parser";
import { newTextDecoder } from "./platform.ts";

export interface SseEvent {
  readonly type: string;
  readonly data: string;
  /** The last id in the stream so far, as with EventSource. */
  readonly id: string | null;
}

/** Half of V8's longest string, and more than the largest record in base64. */
const EVENT_LENGTH_MAX = 2 ** 28;

/** The server-sent events of a response body. Throws if an unfinished event exceeds `lengthMax` characters. */
export async function* sseEvents(
  body: NonNullable<Response["body"]>,
  lengthMax = EVENT_LENGTH_MAX,
): AsyncGenerator<SseEvent> {
  for await (const events of sseBatches(body, lengthMax)) yield* events;
}

/** The events that each chunk completes, which may be none. */
export async function* sseBatches(
  body: NonNullable<Response["body"]>,
  lengthMax = EVENT_LENGTH_MAX,
): AsyncGenerator<readonly SseEvent[]> {
  const events: SseEvent[] = [];
  let lastId: string | null = null;
  const parser = createParser({
    maxBufferSize: lengthMax,
    onId: (id) => (lastId = id),
    onEvent: ({ event = "message", data }) => events.push({ type: event, data, id: lastId }),
    onError(error) {
      // The standard ignores unknown fields.
      if (error.type === "max-buffer-size-exceeded") throw error;
    },
  });
  // Safari cannot iterate over a stream.
  const reader = body.getReader();
  const decoder = newTextDecoder();
  try {
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      parser.feed(decoder.decode(chunk.value as Uint8Array, { stream: true }));
      yield events.splice(0);
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}
