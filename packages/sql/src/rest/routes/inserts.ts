/** `/inserts-stream`: a line with the target, then a JSON object for each row. Every row is acknowledged, in order. */
import { RecordSplitter } from "@vitrine/formats/lines";
import { bodyMemory, chargeRequest } from "@vitrine/http-server";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { rowExpansion } from "../body-expansion.ts";
import type { RestContext } from "../context.ts";
import { badRequest, ksqlError, toSqlError } from "../errors.ts";
import { DELIMITED, KSQL_JSON } from "../ksql-encodings.ts";
import { negotiate } from "../media-types.ts";
import {
  BODY_BYTES_MAX,
  configureSession,
  decodeText,
  type Fields,
  parseFields,
  readChunks,
  requiredText,
  tooLarge,
} from "../request-body.ts";
import { ResponseStream } from "../response-stream.ts";
import { FOR_PAGES } from "./for-pages.ts";

const IDLE_MS = 3_600_000;
/** At either limit, the request is not read until Kafka and the client have caught up. */
const UNWRITTEN_BYTES_MAX = 4 * 1024 * 1024;
/** High, because some clients read no acknowledgement until they have sent all rows. */
const UNSENT_ACKS_MAX = 200_000;

type Insert = (json: string) => Promise<void>;

export function insertRoutes(app: FastifyInstance, { service, sessions, onError }: RestContext): void {
  app.post("/inserts-stream", FOR_PAGES, async (request, reply) => {
    const type = negotiate(request, [DELIMITED, "application/json", KSQL_JSON]);
    const session = sessions.open(request, reply.raw);
    const batches = readLines(request, session.signal);
    try {
      const first = await batches.next();
      if (first.done === true) throw badRequest('the first line must name the stream, as in {"target":"ORDERS"}');
      const [header, ...rows] = first.value;
      await chargeRequest(request.raw, rowExpansion(header!));
      const openTarget = (fields: Fields) => {
        configureSession(session, fields, service);
        return service.openInserts(requiredText(fields, "target"), session);
      };
      const insert = await openTarget(parseFields(decodeText(header!)));
      const isArray = type !== DELIMITED;
      const out = new ResponseStream(reply, session.signal, { type, isChunkPerMessage: !isArray });
      const run = new InsertRun(insert, out, isArray, onError);
      try {
        await run.add(rows);
        for await (const lines of batches) await run.add(lines);
        await run.end(null);
      } catch (error) {
        await run.end(error);
      }
    } finally {
      await batches.return(undefined);
    }
  });
}

/** Yields at least one line at a time, and no blank ones. */
async function* readLines({ raw }: FastifyRequest, signal: AbortSignal): AsyncGenerator<readonly Uint8Array[]> {
  const splitter = new RecordSplitter("lines", BODY_BYTES_MAX);
  const hasContent = (line: Uint8Array) => line.some((byte) => byte > 0x20);
  for await (const chunk of readChunks(raw, signal, IDLE_MS)) {
    const lines = splitter.push(chunk).filter(hasContent);
    if (lines.length > 0) yield lines;
    if (splitter.overflow) throw tooLarge("a line of the request");
  }
  const last = splitter.end();
  if (last !== null && hasContent(last)) yield [last];
}

class InsertRun {
  readonly #insert: Insert;
  readonly #out: ResponseStream;
  readonly #isArray: boolean;
  readonly #onError: RestContext["onError"];
  #rowCount = 0;
  #unwrittenBytes = 0;
  #unsentAcks = 0;
  #sent: Promise<void>;

  constructor(insert: Insert, out: ResponseStream, isArray: boolean, onError: RestContext["onError"]) {
    this.#insert = insert;
    this.#out = out;
    this.#isArray = isArray;
    this.#onError = onError;
    this.#sent = out.send(isArray ? ["["] : []);
  }

  async add(lines: readonly Uint8Array[]): Promise<void> {
    const sizeBytes = lines.reduce((sum, line) => sum + line.length, 0);
    const heapBytes = lines.reduce((sum, line) => sum + rowExpansion(line).measure().heapBytes, 0);
    const chargedBytes = await bodyMemory.reserve(heapBytes);
    this.#unwrittenBytes += sizeBytes;
    this.#unsentAcks += lines.length;
    const written = Promise.all(lines.map((line) => this.#write(line, this.#rowCount++))).finally(() => {
      this.#unwrittenBytes -= sizeBytes;
      bodyMemory.release(chargedBytes);
    });
    this.#sent = this.#sent.then(async () => {
      const acks = await written;
      await this.#out.send(acks);
      this.#unsentAcks -= acks.length;
    });
    if (this.#unwrittenBytes > UNWRITTEN_BYTES_MAX) await written;
    if (this.#unsentAcks > UNSENT_ACKS_MAX) await this.#sent;
  }

  /** `error` is why the rest of the request was not read, or null. */
  async end(error: unknown): Promise<void> {
    await this.#sent;
    const last = error === null ? "" : this.#errorAck(error, this.#rowCount);
    this.#out.end(this.#isArray ? `${last}]\n` : last);
  }

  /** An invalid row fails alone. */
  async #write(line: Uint8Array, seq: number): Promise<string> {
    try {
      const expansion = rowExpansion(line);
      if (expansion.heapBytesMax > bodyMemory.bytesMax) bodyMemory.measureOrReject(expansion);
      await this.#insert(decodeText(line));
      return this.#frame(`{"status":"ok","seq":${seq}}`, seq);
    } catch (error) {
      return this.#errorAck(error, seq);
    }
  }

  #errorAck(error: unknown, seq: number): string {
    const { error_code, message } = ksqlError(toSqlError(error, this.#onError));
    return this.#frame(JSON.stringify({ status: "error", seq, error_code, message }), seq);
  }

  #frame(json: string, seq: number): string {
    return this.#isArray ? (seq === 0 ? json : `,${json}`) : `${json}\n`;
  }
}
