/** The output of PRINT: each record in the first format that fits it and the records before it (XF16). */
import { LruMap, schemaIdHeader } from "@vitrine/core";
import { parseWithSource } from "@vitrine/formats/json";
import type { FetchedSchema } from "@vitrine/formats/registry-client";
import type { Header } from "@vitrine/streams";
import { bufferOf, formats, PendingError, StreamsError } from "@vitrine/streams/shared-serdes";
import { STRING } from "../language/types.ts";
import { formatDouble } from "../values/double.ts";
import { jsonWriterFor } from "../values/json-text.ts";
import { formatTimestamp } from "../values/time.ts";
import type { RegistryAccess } from "./registry/connection.ts";
import { typeOfShape } from "./registry/convert.ts";
import { lookUpSchema } from "./registry/schema-cache.ts";
import { parseSchema, schemaFormatOf } from "./registry/schemas.ts";
import { formatOfPayload, jsonIn, textIn } from "./sniff.ts";
import { decodeUtf8 } from "./utf8.ts";

export interface PrintedRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly Header[];
  readonly timestampMs: number;
  readonly partition: number;
}

type Reading = readonly [format: string, text: string];
type Renderer = (payload: Uint8Array) => Reading;

const RENDERERS_MAX = 100;
/** Binary numbers can look like a different schema id in each record, and each lookup takes time. */
const FAILED_IDS_MAX = 50;
/** The year 2286. Larger numbers are not taken for window bounds. */
const WINDOW_TIME_MAX_MS = 1e13;
const TIME_BYTES = 8;

/** Remembers which formats the keys, or the values, can still have. */
class FormatGuess {
  #names: readonly string[] | null = null;
  #isMixed = false;

  get description(): string {
    return this.#isMixed ? "MIXED" : (this.#names?.join(" or ") ?? "unknown (no data yet)");
  }

  choose(readings: readonly Reading[]): string {
    const fitting = readings.filter(([name]) => this.#names?.includes(name) ?? true);
    if (fitting.length === 0) this.#isMixed = true;
    else this.#names = fitting.map(([name]) => name);
    return (fitting[0] ?? readings[0]!)[1];
  }
}

export class RecordPrinter {
  readonly #registry: RegistryAccess;
  readonly #keys = new FormatGuess();
  readonly #values = new FormatGuess();
  /** By schema id and, for Protobuf, message. */
  readonly #renderers = new LruMap<string, Renderer>(RENDERERS_MAX);
  readonly #failedIds = new Set<number | string>();
  readonly #unknownIds = new Set<number | string>();
  #printed = { key: "", value: "" };
  #isRegistryDown = false;

  constructor(registry: RegistryAccess) {
    this.#registry = registry;
  }

  /** The record's line, after a line for each format whose guess has changed. It may throw a `PendingError`. */
  lines({ key, value, headers, timestampMs, partition }: PrintedRecord): string[] {
    const keyText = key === null ? "<null>" : this.#keys.choose(this.#keyReadings(key, schemaIdHeader(headers, "key")));
    const valueText =
      value === null
        ? "<null>"
        : this.#values.choose(orBytes(this.#readings(value, schemaIdHeader(headers, "value")), value));
    const guessed = { key: this.#keys.description, value: this.#values.description };
    const lines = [
      ...(guessed.key === this.#printed.key ? [] : [`Key format: ${guessed.key}`]),
      ...(guessed.value === this.#printed.value ? [] : [`Value format: ${guessed.value}`]),
    ];
    this.#printed = guessed;
    const time = timestampMs < 0 ? "N/A" : `${formatTimestamp(timestampMs).replaceAll("-", "/").replace("T", " ")} Z`;
    return [...lines, `rowtime: ${time}, key: ${keyText}, value: ${valueText}, partition: ${partition}`];
  }

  #keyReadings(bytes: Uint8Array, idHeader: Uint8Array | null): Reading[] {
    const buffer = bufferOf(bytes);
    const timeAt = (fromEnd: number) => {
      const timeMs = buffer.length > fromEnd ? Number(buffer.readBigInt64BE(buffer.length - fromEnd)) : -1;
      return timeMs >= 0 && timeMs < WINDOW_TIME_MAX_MS ? timeMs : Number.NaN;
    };
    const [startMs, endMs] = [timeAt(TIME_BYTES), timeAt(2 * TIME_BYTES)];
    const inner = (suffixBytes: number) => this.#readings(bytes.subarray(0, -suffixBytes), idHeader);
    const sessions = (startMs <= endMs ? inner(2 * TIME_BYTES) : []).map(([name, text]): Reading => [
      `SESSION(${name})`,
      `[${text}@${startMs}/${endMs}]`,
    ]);
    const windows = (startMs >= 0 ? inner(TIME_BYTES) : []).flatMap(([name, text]) =>
      ["HOPPING", "TUMBLING"].map((type): Reading => [`${type}(${name})`, `[${text}@${startMs}/-]`]),
    );
    return orBytes([...this.#readings(bytes, idHeader), ...sessions, ...windows], bytes);
  }

  /** The most likely comes first. */
  #readings(bytes: Uint8Array, idHeader: Uint8Array | null): Reading[] {
    const readings = this.#registryReadings(bytes, idHeader);
    const [text, buffer] = [textIn(bytes), bufferOf(bytes)];
    if (jsonIn(text) !== undefined) readings.push(["JSON", text!]);
    if (text !== null) readings.push(["KAFKA_STRING", text]);
    if (bytes.length === 4) readings.push(["KAFKA_INT", String(buffer.readInt32BE())]);
    if (bytes.length === 8)
      readings.push(
        ["KAFKA_BIGINT", String(buffer.readBigInt64BE())],
        ["KAFKA_DOUBLE", formatDouble(buffer.readDoubleBE())],
      );
    return readings;
  }

  #lookUp(id: number | string): FetchedSchema {
    try {
      return lookUpSchema(this.#registry!, id);
    } catch (error) {
      if (!(error instanceof PendingError)) this.#unknownIds.add(id);
      throw error;
    }
  }

  #registryReadings(bytes: Uint8Array, idHeader: Uint8Array | null): Reading[] {
    const mayBeFramed = idHeader !== null || bytes[0] === 0 || bytes[0] === 1;
    const frame = mayBeFramed && this.#registry !== null ? formats().frameOf(bytes, idHeader) : null;
    if (frame === null) return [];
    // Protobuf's payload begins with the indexes of its message: 0 for the first, or a count and the path.
    const { schema: id, payload } = frame;
    const message = `${id} ${payload.subarray(0, 1 + ((payload[0] ?? 0) >> 1)).join()}`;
    try {
      const known = this.#renderers.get(String(id)) ?? this.#renderers.get(message);
      if (known !== undefined) return [known(payload)];
      if (this.#isRegistryDown || this.#failedIds.size >= FAILED_IDS_MAX) return [];
      if (this.#unknownIds.has(id)) return [];
      const schema = this.#lookUp(id);
      const render = rendererFor(schema, payload);
      this.#renderers.set(schema.type === "PROTOBUF" ? message : String(id), render);
      return [render(payload)];
    } catch (error) {
      if (error instanceof PendingError) throw error;
      // Waiting for an unavailable registry at each record would stall the output.
      if (error instanceof StreamsError) this.#isRegistryDown = true;
      this.#failedIds.add(id);
      return [];
    }
  }
}

/** The renderer throws if a payload is not data of the schema. */
function rendererFor(schema: FetchedSchema, example: Uint8Array): Renderer {
  const format = formatOfPayload(schema, example);
  if (schema.type === "JSON") return (payload) => [format.name, JSON.stringify(parseWithSource(decodeUtf8(payload)))];
  const [schemaFormat, parsed] = [schemaFormatOf(format), parseSchema(schema, format)];
  const type = typeOfShape(schemaFormat.shapeOf(parsed, format), false) ?? STRING;
  const [read, write] = [schemaFormat.reader(parsed, type), jsonWriterFor(type)];
  return (payload) => [format.name, write(read(payload))];
}

function orBytes(readings: Reading[], bytes: Uint8Array): Reading[] {
  return readings.length > 0 ? readings : [["BYTES", `0x${bufferOf(bytes).toString("hex")}`]];
}
