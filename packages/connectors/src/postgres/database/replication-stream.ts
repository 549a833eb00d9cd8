/** A logical replication connection: changes come in with backpressure, and confirmed positions go back. */
import type { Client, Connection } from "pg";
import { firstOf } from "../../pause.ts";
import { RetriableError } from "../../retriable-error.ts";
import { quoted } from "./connection.ts";
import { lsnText } from "./lsn.ts";
import { PgoutputDecoder, type Progress, type RowChange } from "./pgoutput.ts";

export interface StreamOptions {
  readonly slot: string;
  readonly publication: string;
  /** Transactions that committed before it are not sent. */
  readonly from: bigint;
  /** Called when the server stops responding on an open connection, and when it responds again. */
  readonly onSilence: (isSilent: boolean) => void;
}

/** The driver has this method but does not declare it. */
type CopyConnection = Connection & { sendCopyFromChunk(chunk: Buffer): void };

const QUEUE_MAX = 2_000;
const QUEUE_MAX_BYTES = 16 * 1024 * 1024;
/** PostgreSQL closes a connection that is silent for `wal_sender_timeout`, by default a minute. */
const STATUS_MS = 10_000;
const PENDING_PINGS_MAX = 3;
const [WAL_DATA, KEEPALIVE, STATUS_UPDATE] = Buffer.from("wkr");
const WAL_DATA_HEADER_BYTES = 25;
const POSTGRES_EPOCH_MS = 946_684_800_000;

export class ReplicationStream {
  readonly #connection: CopyConnection;
  readonly #options: StreamOptions;
  readonly #decoder = new PgoutputDecoder();
  readonly #queue: (RowChange | Progress)[] = [];
  readonly #timer = setInterval(() => this.#ping(), STATUS_MS);
  #queuedBytes = 0;
  #failure: Error | null = null;
  #wakeReader: (() => void) | null = null;
  #isStreaming = false;
  #pendingPings = 0;
  #received = 0n;
  #confirmed = 0n;

  private constructor(client: Client, options: StreamOptions) {
    this.#connection = client.connection as CopyConnection;
    this.#options = options;
  }

  /** Resolves once PostgreSQL streams. The caller ends `client`, a replication connection, to close the stream. */
  static async open(client: Client, options: StreamOptions): Promise<ReplicationStream> {
    const stream = new ReplicationStream(client, options);
    const { promise: started, resolve, reject } = Promise.withResolvers<void>();
    const fail = (error: Error) => {
      stream.#fail(error);
      reject(error);
    };
    client.connection.once("replicationStart", () => {
      stream.#isStreaming = true;
      resolve();
    });
    client.connection.on("copyData", ({ chunk }: { chunk: Buffer }) => {
      try {
        if (stream.#failure === null) stream.#receive(chunk);
      } catch (error) {
        fail(error as Error);
      }
    });
    // PostgreSQL folds an unquoted name to lower case. The setting allows no quotes.
    const parameters = `proto_version '1', publication_names '${quoted(options.publication)}'`;
    client
      .query(`START_REPLICATION SLOT ${quoted(options.slot)} LOGICAL ${lsnText(options.from)} (${parameters})`)
      .then(() => fail(new RetriableError("the server ended the replication")), fail);
    await started;
    return stream;
  }

  /** Returns up to `max` items, waiting for the first until `signal` or `waitMs`. Throws if the connection is lost. */
  async read(max: number, signal: AbortSignal, waitMs: number): Promise<(RowChange | Progress)[]> {
    if (this.#queue.length === 0 && this.#failure === null) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#wakeReader = resolve;
      const timer = setTimeout(resolve, waitMs);
      await firstOf([promise], signal);
      clearTimeout(timer);
    }
    const taken = this.#queue.splice(0, max);
    if (taken.length === 0 && this.#failure !== null) throw this.#failure;
    if (this.#queue.length === 0) {
      this.#queuedBytes = 0;
      this.#connection.stream.resume();
    }
    return taken;
  }

  /** Lets PostgreSQL discard the transactions that committed before `lsn`. */
  confirm(lsn: bigint): void {
    if (lsn <= this.#confirmed) return;
    this.#confirmed = lsn;
    this.#sendStatus(lsn, false);
  }

  #receive(message: Buffer): void {
    if (this.#pendingPings > PENDING_PINGS_MAX) this.#options.onSilence(false);
    this.#pendingPings = 0;
    const lsn = message.readBigUInt64BE(1);
    if (lsn > this.#received) this.#received = lsn;
    if (message[0] === WAL_DATA) {
      for (const item of this.#decoder.decode(message, WAL_DATA_HEADER_BYTES, lsn)) this.#enqueue(item);
      this.#queuedBytes += message.length;
    } else if (message[0] === KEEPALIVE) {
      if (!this.#decoder.isInTransaction) this.#enqueue({ op: "progress", lsn });
      // A server that shuts down waits until all it sent is flushed, or only received if no flush position is given.
      if (message[17] === 1) this.#sendStatus(0n, false);
    }
    if (this.#queue.length === 0) return;
    if (this.#queue.length >= QUEUE_MAX || this.#queuedBytes >= QUEUE_MAX_BYTES) this.#connection.stream.pause();
    this.#wakeReader?.();
    this.#wakeReader = null;
  }

  #enqueue(item: RowChange | Progress): void {
    const last = this.#queue.at(-1);
    if (item.op !== "progress" || last?.op !== "progress") this.#queue.push(item);
    else if (item.lsn > last.lsn) this.#queue.splice(-1, 1, item);
  }

  #ping(): void {
    const isReading = !this.#connection.stream.isPaused();
    if (isReading && (this.#pendingPings += 1) === PENDING_PINGS_MAX + 1) this.#options.onSilence(true);
    this.#sendStatus(this.#confirmed, isReading);
  }

  #sendStatus(flushed: bigint, wantsReply: boolean): void {
    if (!this.#isStreaming || this.#failure !== null) return;
    const status = Buffer.alloc(34);
    status.writeUInt8(STATUS_UPDATE!, 0);
    status.writeBigUInt64BE(this.#received, 1);
    status.writeBigUInt64BE(flushed, 9);
    status.writeBigUInt64BE(flushed, 17);
    status.writeBigInt64BE(BigInt(Date.now() - POSTGRES_EPOCH_MS) * 1000n, 25);
    status.writeUInt8(wantsReply ? 1 : 0, 33);
    this.#connection.sendCopyFromChunk(status);
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    clearInterval(this.#timer);
    this.#wakeReader?.();
  }
}
