/** Refuses connections before they take the file descriptors that a node's storage needs (OF1 to OF4). */
import { readdirSync } from "node:fs";
import type { Server, Socket } from "node:net";
import type { Logger } from "@vitrine/core";
import { openFileLimit } from "@vitrine/http-server/process-limits";
import { STORAGE_DESCRIPTORS_MAX } from "@vitrine/storage/sqlite/open-file-limits";

export type ListenerKind = "client" | "service" | "http" | "peer";

/** Node's own, the check threads, the listening sockets, the log file and the connections to other nodes. */
const PROCESS_DESCRIPTORS = 56;
/** Stays free when the process has more open than expected, such as outgoing connections for long polls. */
const HEADROOM = 32;
/**
 * The share of the limit that each kind leaves to the more important ones. The cluster depends on peers, and health
 * checks, metrics and the gateway's view of the broker depend on HTTP.
 */
const LEFT_SHARES: Record<ListenerKind, number> = { client: 3 / 64, service: 3 / 64, http: 2 / 64, peer: 0 };
/** Above this limit, the shares grow no further. */
const SHARED_LIMIT_MAX = 8_192;
const COUNT_INTERVAL_MS = 250;
const LOG_INTERVAL_MS = 60_000;
/** A shortage has ended after this long without a refusal. */
const QUIET_MS = 60_000;

interface Environment {
  readonly openFilesMax: number;
  /** All descriptors of the process. */
  readonly countOpen: () => number;
  readonly nowMs: () => number;
}

export class DescriptorBudget {
  readonly refusedTotals: Record<ListenerKind, number> = { client: 0, service: 0, http: 0, peer: 0 };
  readonly openFilesMax: number;
  /** The node sets it once its log is open. */
  logger: Logger = () => {};
  readonly #environment: Environment;
  readonly #servers = new Set<Server>();
  /** The descriptors that were not accepted connections at the last count. */
  #others = { count: 0, atMs: -Infinity };
  #shortage = { refused: 0, lastMs: -Infinity };
  #loggedMs = -Infinity;

  constructor(environment: Environment = { openFilesMax: openFileLimit(), countOpen, nowMs: () => performance.now() }) {
    this.#environment = environment;
    this.openFilesMax = environment.openFilesMax;
  }

  /** The connections refused in the current shortage; 0 if there is none. */
  get recentlyRefused(): number {
    return this.#environment.nowMs() - this.#shortage.lastMs < QUIET_MS ? this.#shortage.refused : 0;
  }

  /** Call it once the server has its `connection` listeners, which then get only the admitted connections. */
  guard(server: Server, kind: ListenerKind): void {
    if (this.openFilesMax === Infinity) return;
    const listeners = server.listeners("connection") as ((this: Server, socket: Socket) => void)[];
    server.on("listening", () => this.#servers.add(server));
    // An injected outage closes a server and opens it again, and the old connections may end after that.
    server.on("close", () => server.listening || this.#servers.delete(server));
    if (server.listening) this.#servers.add(server);
    server.removeAllListeners("connection").on("connection", (socket: Socket) => {
      if (this.#hasRoom(kind)) for (const listener of listeners) listener.call(server, socket);
      else this.#refuse(socket, kind);
    });
  }

  /** Node's count includes the new connection, and follows a socket that is moved or wrapped in TLS. */
  #connectionCount(): number {
    let count = 0;
    for (const server of this.#servers) count += Number(Reflect.get(server, "_connections") ?? 0);
    return count;
  }

  #hasRoom(kind: ListenerKind): boolean {
    const { openFilesMax } = this;
    const connections = this.#connectionCount();
    const nowMs = this.#environment.nowMs();
    // Counting takes time in proportion to the open descriptors, so it is not done for each connection.
    if (nowMs - this.#others.atMs >= COUNT_INTERVAL_MS && connections >= openFilesMax / 8)
      this.#others = { count: this.#environment.countOpen() - connections, atMs: nowMs };
    const expected = Math.min(STORAGE_DESCRIPTORS_MAX + PROCESS_DESCRIPTORS, openFilesMax / 2);
    const measured = connections >= openFilesMax / 8 ? this.#others.count + HEADROOM : 0;
    const left = LEFT_SHARES[kind] * Math.min(openFilesMax, SHARED_LIMIT_MAX);
    return connections <= openFilesMax - Math.max(expected, measured) - left;
  }

  #refuse(socket: Socket, kind: ListenerKind): void {
    socket.destroy();
    const nowMs = this.#environment.nowMs();
    this.refusedTotals[kind]++;
    this.#shortage = { refused: this.recentlyRefused + 1, lastMs: nowMs };
    if (nowMs - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = nowMs;
    this.logger(
      "warn",
      `new ${kind} connections are refused, because ${this.#connectionCount()} connections are open and the storage ` +
        `needs the rest of the open-file limit of ${this.openFilesMax}; close idle connections, or raise the limit ` +
        "(ulimit -n)",
      { refused: this.#shortage.refused },
    );
  }
}

function countOpen(): number {
  try {
    return readdirSync("/proc/self/fd").length;
  } catch (error) {
    // Without a descriptor for the listing, all are in use. After any other error, the expected need applies.
    return error instanceof Error && "code" in error && error.code === "EMFILE" ? Infinity : 0;
  }
}
