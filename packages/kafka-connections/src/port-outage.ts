/** Makes a listening port refuse new connections, or leave them unread, during an injected outage (FO1). */
import type { AddressInfo, Server, Socket } from "node:net";
import type { OutageMode } from "@vitrine/core";

/** Further connections are closed, oldest first: the clients of those have most likely given up. */
const HANGING_MAX = 1_000;
const BACKLOG = 1024;
const REOPEN_INTERVAL_MS = 250;

export class PortOutage {
  readonly #server: Server;
  readonly #accept: (socket: Socket) => void;
  readonly #hanging: Socket[] = [];
  #mode: OutageMode | null = null;
  #address: AddressInfo | null = null;
  #reopenTimer: NodeJS.Timeout | undefined;
  #isClosed = false;

  /** The server needs `pauseOnConnect` and an error listener. `accept` gets the connections that are to be served. */
  constructor(server: Server, accept: (socket: Socket) => void) {
    this.#server = server;
    this.#accept = accept;
    server.on("listening", () => {
      clearInterval(this.#reopenTimer);
      this.#address = server.address() as AddressInfo;
    });
    server.on("connection", (socket) => {
      if (this.#mode === null) return accept(socket);
      if (this.#hanging.push(socket.on("error", () => {})) > HANGING_MAX) this.#hanging.shift()!.destroy();
    });
  }

  /** null ends the outage, and serves the connections that hang. */
  set(mode: OutageMode | null): void {
    if (this.#isClosed || this.#address === null) return;
    if (mode === "refuse") {
      this.#release();
      this.#server.close();
    } else if (this.#mode === "refuse") {
      const { address: host, port } = this.#address;
      const reopen = () => this.#server.listen({ host, port, backlog: BACKLOG });
      // Another process may have the port for a while. The server's error listener gets each failure.
      this.#reopenTimer = setInterval(reopen, REOPEN_INTERVAL_MS).unref();
      reopen();
    }
    this.#mode = mode;
    if (mode === null) for (const socket of this.#hanging.splice(0)) this.#accept(socket);
  }

  /** Closes the port permanently. Resolves when its connections have ended. */
  close(): Promise<unknown> {
    this.#isClosed = true;
    this.#release();
    return new Promise((resolve) => this.#server.close(resolve));
  }

  #release(): void {
    clearInterval(this.#reopenTimer);
    for (const socket of this.#hanging.splice(0)) socket.destroy();
  }
}
