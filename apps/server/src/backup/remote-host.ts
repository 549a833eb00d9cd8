/** The command's side of one host's snapshot. Errors name the host. */
import { open } from "node:fs/promises";
import { join } from "node:path";
import { errorMessageOf } from "@vitrine/core";
import type { CutNode } from "@vitrine/storage/sqlite/backup";
import type { BundleDirectory, BundleHost } from "../secure/bundle-directory.ts";
import { IDLE_MS_MAX, type SnapshotListing, type SnapshotStep } from "./snapshot-protocol.ts";

const STEP_MS_MAX = 30_000;
const CLOSE_MS_MAX = 5_000;

export class RemoteHost implements CutNode {
  readonly host: BundleHost;
  readonly dir: string;
  readonly #send: BundleDirectory["send"];
  readonly #signal: AbortSignal;
  #session: string | null = null;
  /** After a timeout, further attempts fail at once. */
  readonly #stalled = new AbortController();

  constructor(host: BundleHost, send: BundleDirectory["send"], signal: AbortSignal) {
    this.host = host;
    this.dir = host.name;
    this.#send = send;
    this.#signal = AbortSignal.any([signal, this.#stalled.signal]);
  }

  async open(): Promise<void> {
    this.#session = `/backups/${(await this.json<{ id: string }>("POST", "/backups")).id}`;
  }

  readonly prepare = () => this.#step<boolean>("prepare");
  readonly logEnds = () => this.#step<[string, number][]>("log-ends");
  readonly holdSealed = () => this.#step<void>("hold-sealed");
  readonly capture = () => this.#step<void>("capture");
  readonly isCurrent = () => this.#step<boolean>("is-current");
  readonly resume = () => this.#step<void>("resume");
  readonly release = () => this.#step<void>("release");
  readonly list = () => this.#step<SnapshotListing>("list");

  async download({ files }: SnapshotListing, to: string, onBytes: (count: number) => void): Promise<void> {
    for (const { name, sizeBytes } of files) {
      if (!/^\w[^/\\]*$/.test(name))
        throw new Error(`${this.dir} listed the invalid file name ${JSON.stringify(name)}`);
      await using file = await open(join(to, name), "wx", 0o600);
      await this.#request("POST", `${this.#session}/next-file`, IDLE_MS_MAX, async ({ body }, timer) => {
        for await (const chunk of body as AsyncIterable<Uint8Array>) {
          await file.writeFile(chunk);
          timer.refresh();
          onBytes(chunk.length);
        }
      });
      const { size } = await file.stat();
      if (size !== sizeBytes) throw new Error(`${this.dir} sent ${size} of the ${sizeBytes} bytes of ${name}`);
      await file.sync();
    }
  }

  /** Never rejects, because a host also ends an idle snapshot. */
  async close(): Promise<void> {
    if (this.#session === null) return;
    const url = `${this.host.brokerUrl}${this.#session}/close`;
    this.#session = null;
    await this.#send(url, { method: "POST", signal: AbortSignal.timeout(CLOSE_MS_MAX) })
      .then((response) => response.text())
      .catch(() => {});
  }

  json<Reply>(method: string, path: string): Promise<Reply> {
    return this.#request(method, path, STEP_MS_MAX, (response) => response.json() as Promise<Reply>);
  }

  async #step<Result>(step: SnapshotStep): Promise<Result> {
    return (await this.json<{ result: Result }>("POST", `${this.#session}/${step}`)).result;
  }

  async #request<Result>(
    method: string,
    path: string,
    idleMs: number,
    read: (response: Response, timer: NodeJS.Timeout) => Promise<Result>,
  ): Promise<Result> {
    const timer = setTimeout(() => this.#stalled.abort(), idleMs);
    try {
      // A signal of its own, because each Request leaves a listener on it.
      return await read(
        await this.#send(this.host.brokerUrl + path, { method, signal: AbortSignal.any([this.#signal]) }),
        timer,
      );
    } catch (error) {
      if (error instanceof Error && "syscall" in error && error.syscall === "write") throw error;
      throw new Error(`${this.dir}: ${errorMessageOf(error)}`, { cause: error });
    } finally {
      clearTimeout(timer);
    }
  }
}
