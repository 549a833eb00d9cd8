/** The machines of a round: `vitrine host` on loopback addresses, each with a file system of its own. Needs root. */
import { execFileSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { tlsFetch } from "@vitrine/security/authentication";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { type Started, startProgram } from "../../fixtures/cluster/command-line.ts";
import { bundlePort } from "../../fixtures/system/free-ports.ts";

export const VOTERS: readonly number[] = [1, 2, 3];
export const PLENTY_BYTES = 8e9;
const PATIENTLY = { everyMs: 250, timeoutMs: 120_000 };
const REQUEST_TIMEOUT_MS = 30_000;

export interface Reply<Body> {
  readonly status: number;
  readonly body: Body;
}

export interface StartOptions {
  /** Assignments of environment variables, as the shell takes them. */
  readonly variables?: string;
  /** The `vitrine` command of another installation. */
  readonly entry?: string;
}

export const hasExited = ({ child }: Started) => child.exitCode !== null || child.signalCode !== null;
export const outputOf = (started: Started) => started.stdout() + started.stderr();

export class Hosts {
  readonly root = mkdtempSync(join(tmpdir(), "vitrine-operator-"));
  readonly bundle = join(this.root, "bundle");
  /** The hosts that belong to the cluster, whether or not they run. */
  readonly members = new Set<number>();
  /** The hosts that were ready, and to which nothing has been done since. None of their processes may exit. */
  readonly serving = new Set<number>();
  /** The gateways' port. */
  readonly port = bundlePort();
  readonly #subnet = `127.${randomInt(1, 255)}.${randomInt(255)}`;
  readonly entry: string;
  readonly #running = new Map<number, Started>();
  readonly #started: Started[] = [];
  readonly #disks = new Set<string>();

  constructor(entry: string) {
    this.entry = entry;
  }

  addressOf = (id: number) => `${this.#subnet}.${id}`;
  dirOf = (id: number) => join(this.#diskOf(id), "host");
  #diskOf = (id: number) => join(this.root, `disk-${id}`);

  /** Starts a command line through the shell, so that printed quoting is tested too. */
  shell(command: string, entry = this.entry): Started {
    const script = `vitrine() { exec "${process.execPath}" "${entry}" "$@"; }; ${command}`;
    const started = startProgram("bash", ["-c", script], { cwd: this.root });
    started.child.stdin.end();
    this.#started.push(started);
    return started;
  }

  /** Gives the host an empty disk, with its directory from the bundle. */
  install(id: number): void {
    const disk = this.#diskOf(id);
    if (!this.#disks.has(disk)) {
      mkdirSync(disk);
      execFileSync("mount", ["-t", "tmpfs", "-o", `size=${PLENTY_BYTES}`, "tmpfs", disk]);
      this.#disks.add(disk);
    }
    rmSync(this.dirOf(id), { recursive: true, force: true, maxRetries: 3 });
    cpSync(join(this.bundle, this.addressOf(id)), this.dirOf(id), { recursive: true });
    this.members.add(id);
  }

  setFreeSpace(id: number, freeBytes: number): void {
    const { blocks, bfree, bsize } = statfsSync(this.#diskOf(id));
    execFileSync("mount", ["-o", `remount,size=${(blocks - bfree) * bsize + freeBytes}`, this.#diskOf(id)]);
  }

  /** Resolves with null when the host is ready, or with its output if it exits instead. */
  async start(id: number, { variables = "", entry }: StartOptions = {}): Promise<string | null> {
    const host = this.shell(`${variables} vitrine host ${this.dirOf(id)}`, entry);
    this.#running.set(id, host);
    await this.until(
      () => hasExited(host) || host.stdout().includes("The host is ready"),
      () => `host ${id}, which printed: ${outputOf(host)}`,
    );
    if (hasExited(host)) return host.finished.then(() => outputOf(host));
    this.serving.add(id);
    return null;
  }

  /** SIGKILL ends all processes of the host, as a crash of its machine does. */
  async stop(id: number, signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    this.serving.delete(id);
    const host = this.#running.get(id);
    if (host === undefined || hasExited(host)) return;
    const { pid } = host.child;
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean);
    if (signal === "SIGKILL") await startProgram("kill", ["-KILL", String(pid), ...children]).finished;
    else host.child.kill(signal);
    await host.finished;
    // A process that has exited has no working directory, even before it is reaped.
    await waitFor(() => children.every((child) => !existsSync(`/proc/${child}/cwd`)), { what: `host ${id} to stop` });
  }

  /** Every wait also fails as soon as a serving host loses a process. */
  until<T>(condition: () => T | Promise<T>, what: string | (() => string)): Promise<NonNullable<T>> {
    return waitFor(condition, { what, ...PATIENTLY }, () => {
      for (const [id, host] of this.#running)
        if (this.serving.has(id) && (hasExited(host) || host.stdout().includes("Restarting")))
          throw new Error(`the healthy host ${id} has stopped: ${outputOf(host)}`);
    });
  }

  /** Requests go to this host only if no other serves. */
  useLast(id: number): void {
    if (this.serving.delete(id)) this.serving.add(id);
  }

  /** Sends a request as the administrator, by default to the host that has served longest. */
  async send<Body>(method: string, path: string, body?: object, id?: number): Promise<Reply<Body>> {
    const response = await this.#fetch(method, path, body, id);
    return { status: response.status, body: JSON.parse((await response.text()) || "{}") as Body };
  }

  /** The body of a GET request, whatever its status. */
  async text(path: string, id?: number): Promise<string> {
    return (await this.#fetch("GET", path, undefined, id)).text();
  }

  #fetch(method: string, path: string, body: object | undefined, id = [...this.serving][0] ?? 1): Promise<Response> {
    const read = (name: string) => readFileSync(join(this.bundle, "operator/security", name), "utf8");
    const authorization = `Basic ${btoa(`admin:${JSON.parse(read("admin.json")).password}`)}`;
    return tlsFetch({ ca: read("ca.pem") })(`https://${this.addressOf(id)}:${this.port}${path}`, {
      method,
      headers: { authorization, "content-type": "application/json" },
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
      ...(body && { body: JSON.stringify(body) }),
    });
  }

  /** Repeats an idempotent request until it succeeds. */
  json<Body>(method: string, path: string, body?: object): Promise<Body> {
    return this.until(async () => {
      const reply = await this.send<Body>(method, path, body);
      if (reply.status >= 300) throw new Error(JSON.stringify(reply.body));
      return reply.body;
    }, `${method} ${path}`);
  }

  /** Copies the logs to a directory that outlasts the round, and returns its path. */
  keepLogs(): string {
    const kept = `${this.root}-logs`;
    for (const id of this.#running.keys()) {
      const logs = join(this.dirOf(id), "logs");
      if (existsSync(logs)) cpSync(logs, join(kept, `host-${id}`), { recursive: true });
    }
    return kept;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled([...this.#running.keys()].map((id) => this.stop(id, "SIGKILL")));
    for (const { child } of this.#started) child.kill("SIGKILL");
    await Promise.all(this.#started.map(({ finished }) => finished));
    for (const disk of this.#disks) execFileSync("umount", ["--lazy", disk]);
    rmSync(this.root, { recursive: true, force: true, maxRetries: 3 });
  }
}
