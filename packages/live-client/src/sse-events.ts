/** Reads the server-sent events of Vitrine's servers. A line ends with LF or CR LF; they never send a CR alone. */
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
  let id: string | null = null;
  let type = "";
  let data: string | undefined;
  let unfinishedLine = "";
  // Safari cannot iterate over a stream.
  const reader = body.getReader();
  const decoder = newTextDecoder();
  try {
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      const events: SseEvent[] = [];
      // Only the new text is searched, or a line that arrives in many chunks would take quadratic time.
      const lines = decoder.decode(chunk.value as Uint8Array, { stream: true }).split("\n");
      lines[0] = unfinishedLine + lines[0];
      unfinishedLine = lines.pop()!;
      for (const ended of lines) {
        const line = ended.endsWith("\r") ? ended.slice(0, -1) : ended;
        // Comments and other fields are ignored.
        const [head = "", field] = /^(data|event|id)(?:: ?|$)/.exec(line) ?? [];
        const value = line.slice(head.length);
        if (field === "data") data = data === undefined ? value : `${data}\n${value}`;
        else if (field === "event") type = value;
        else if (field === "id") id = value;
        else if (line === "") {
          if (data !== undefined) events.push({ type: type || "message", data, id });
          [type, data] = ["", undefined];
        }
      }
      if ((data?.length ?? 0) + unfinishedLine.length > lengthMax)
        throw new RangeError(`a server-sent event exceeds ${lengthMax} characters`);
      yield events;
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}
