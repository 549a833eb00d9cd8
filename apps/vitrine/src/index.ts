/** `import { startVitrine } from "vitrine"`: a temporary Kafka cluster for tests. */
import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
// The global timers may be jsdom's, which return numbers, or a test's fake ones.
import { clearTimeout, setTimeout } from "node:timers";
import { closest } from "../../../packages/core/src/did-you-mean.ts";
import { type Outcome, failure } from "../../server/src/outcome.ts";
import { type ReadyEvent, untilReady } from "../../server/src/up/up-events.ts";
import { adminRequest } from "./admin-request.ts";
import { type Assertions, assertions } from "./assertions.ts";
import { type BrokerControl, brokerControl } from "./broker-control.ts";
import { type FailureReports, keepsFailedClusters, withFailureReports } from "./failure-report.ts";
import { type FaultOptions, type InjectedFault, injectFault, type Send } from "./fault-injection.ts";
import type { InitAcl, InitUser, VitrineInit } from "./init-types.ts";
import { type Outage, type OutageOptions, startOutage } from "./outage.ts";
import { createPageToken, type PageTokenOptions } from "./page-token.ts";
import { rejectLossy } from "./test-records.ts";

export type { CompactionResult, ProduceOptions } from "./assertions.ts";
export type { RecordToProduce, TopicRecord, ValueFormat } from "./test-records.ts";
export type { FaultHit, FaultRequest, FaultStatus } from "./fault-injection.ts";
export type { FaultOptions, InjectedFault, Outage, OutageOptions, VitrineInit };
export type { PageGrant, PageTokenOptions } from "./page-token.ts";

export interface VitrineOptions {
  /** Number of brokers. One starts fastest; use three for replication. Default: 1. */
  readonly brokers?: number;
  /** Broker settings by their Kafka names, for example `{ "num.partitions": "3" }`. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Topics to create, each as `NAME[:PARTITIONS[:REPLICATION]]`, for example `["orders:6"]`. */
  readonly topics?: readonly string[];
  /** Topics, schemas, records, connectors, users and ACLs to create: the path of an init file, or its contents. */
  readonly init?: string | VitrineInit;
  /**
   * Origins of the pages that may use the cluster's records, for example `["http://localhost:5173"]`. With the prefix
   * `admin:`, they may use the whole API. Default: under jsdom or happy-dom, that of the test's simulated page.
   */
  readonly allowOrigins?: readonly string[];
  /** Turns on TLS, authentication and deny-by-default ACLs on every port. Default: false. */
  readonly secure?: boolean;
  /** Start-up timeout. By default, the start continues while it makes progress. */
  readonly startTimeoutMs?: number;
}

export interface RunningVitrine extends Assertions, BrokerControl, FailureReports, AsyncDisposable {
  /** The value for `bootstrap.servers`: comma-separated addresses such as `127.0.0.1:40123`. */
  readonly bootstrapServers: string;
  /** Base URL of the HTTP API, the WebSocket API and the console. */
  readonly url: string;
  /** Base URL of the Schema Registry REST API; empty if its port was unavailable. */
  readonly schemaRegistryUrl: string;
  /** Base URL of the Kafka Connect REST API; empty if its port was unavailable. */
  readonly connectUrl: string;
  /** Base URL of the SQL service, which has ksqlDB's REST API; empty if its port was unavailable. */
  readonly ksqlUrl: string;
  /** The start-up token, for fault rules and process actions over HTTP: `Authorization: Bearer TOKEN`. */
  readonly token: string;
  /** Adds a rule that fails, delays or disconnects client requests. Resolves when every running broker applies it. */
  inject(options: FaultOptions): Promise<InjectedFault>;
  /** Makes Kafka unreachable. Resolves when the outage has begun; afterwards, the ports and records are the same. */
  outage(options?: OutageOptions): Promise<Outage>;
  /** Removes all fault rules and outages, and releases the requests that they delay. */
  clearFaults(): Promise<void>;
  /**
   * Ends faults, empties the topics and the state of SQL, and writes the records of `init` again. Running clients are
   * not disturbed. A process warning names the Streams applications that keep their state.
   */
  clear(): Promise<void>;
  /**
   * Deletes all fault rules, topics, groups, users and ACLs, except the administrator, then restores `topics` and
   * `init`. It works from any state: outages end, and stopped, frozen and isolated brokers return.
   */
  reset(): Promise<void>;
  /** Stops the cluster and deletes its data. Further calls have no effect. */
  stop(): Promise<void>;
}

export interface VitrineLogin {
  readonly username: string;
  readonly password: string;
}

export interface NewUserOptions extends Partial<Omit<InitUser, "name">> {
  readonly acls?: readonly Omit<InitAcl, "principal">[];
  /** Deletes an existing user of this name first, so that it loses its earlier role and ACLs. Default: false. */
  readonly replace?: boolean;
}

export interface SecuredVitrine extends RunningVitrine {
  /** The administrator's login. Kafka clients use SASL_SSL with SCRAM-SHA-256 or SCRAM-SHA-512. */
  readonly security: VitrineLogin & {
    /** The CA certificate in PEM, which verifies every port. */
    readonly ca: string;
    readonly caFile: string;
    /** The path of the administrator's settings for Kafka's Java clients and tools. */
    readonly clientProperties: string;
  };
  /** Creates a user, by default with a random password, and gives it the role and the ACLs. */
  createUser(name: string, options?: NewUserOptions): Promise<VitrineLogin>;
  /** Creates a page token as the administrator, for `connect(url, { token })`. */
  createPageToken(options: PageTokenOptions): Promise<string>;
}

const OPTIONS: readonly (keyof VitrineOptions)[] = [
  "brokers",
  "settings",
  "topics",
  "init",
  "allowOrigins",
  "secure",
  "startTimeoutMs",
];
/** A starting cluster reports every 10 s, and limits its own waits. */
const SILENCE_MAX_MS = 120_000;
const STOP_TIMEOUT_MS = 10_000;

/** Starts a secured cluster. The result also has the administrator's login, and can create users. */
export function startVitrine(options: VitrineOptions & { readonly secure: true }): Promise<SecuredVitrine>;
/**
 * Starts a cluster on free local ports, with its data in a temporary directory. The cluster stops on `stop()`, at the
 * end of an `await using` block, or when this process exits or is killed. If it cannot start, the promise rejects with
 * the cluster's error message.
 */
export function startVitrine(options?: VitrineOptions): Promise<RunningVitrine>;
export async function startVitrine(options: VitrineOptions = {}): Promise<RunningVitrine> {
  const unknown = Object.keys(options).find((name) => !OPTIONS.some((option) => option === name));
  if (unknown !== undefined) {
    const nearest = closest(unknown, OPTIONS);
    const advice = nearest ? `did you mean ${nearest}?` : `its options are ${OPTIONS.join(", ")}`;
    throw new TypeError(`startVitrine() has no option ${unknown}; ${advice}`);
  }
  const { brokers = 1, settings = {}, topics = [], allowOrigins = simulatedOrigins(), init, startTimeoutMs } = options;
  const args = ["up", "--ephemeral", "--brokers", String(brokers), "--port", "0", "--json"];
  args.push(...topics.map((topic) => `--topic=${topic}`), ...allowOrigins.map((origin) => `--allow-origin=${origin}`));
  if (options.secure) args.push("--secure");
  if (init !== undefined) args.push(`--init=${typeof init === "string" ? init : "-"}`);
  const replacer = rejectLossy(
    (name) => `Vitrine did not start: "${name}" in init is not a JSON value; for bytes, use value_b64 or key_b64`,
  );
  const input = typeof init === "object" ? JSON.stringify(init, replacer) : "";
  const entry = join(import.meta.dirname, "vitrine.js");
  const child = spawn(process.execPath, [entry, ...args], {
    // A kept cluster must survive a signal to the test runner's process group.
    detached: keepsFailedClusters(),
    windowsHide: true,
    // The IPC channel carries no messages. The cluster stops when it closes, which happens when this process exits.
    stdio: ["pipe", "pipe", "pipe", "ipc"],
    env: { ...process.env, ...asEnvironment(settings) },
  });
  // The cluster may exit before it has read its input; its own error message is reported below.
  child.stdin!.on("error", () => {}).end(input);
  const exited = new Promise<void>((resolve) => child.once("exit", () => resolve()));
  const stop = async () => {
    if (child.exitCode !== null || child.signalCode !== null) return;
    child.kill("SIGTERM");
    const timer = setTimeout(() => child.kill("SIGKILL"), STOP_TIMEOUT_MS);
    await exited;
    clearTimeout(timer);
  };
  try {
    const ready = await readyWithin(child, startTimeoutMs);
    // A test runner that has finished must not wait for a cluster that is still running.
    for (const handle of [child, child.channel, child.stdout, child.stderr]) (handle as { unref?(): void })?.unref?.();
    const send: Send = (...request) => adminRequest(ready, ...request);
    const cluster: Omit<RunningVitrine, keyof FailureReports | keyof AsyncDisposable> = {
      bootstrapServers: ready.brokers.map(({ kafka }) => kafka).join(","),
      url: ready.gateway,
      schemaRegistryUrl: ready.schema_registry ?? "",
      connectUrl: ready.connect ?? "",
      ksqlUrl: ready.ksql ?? "",
      ...(ready.security && securedMembers(ready)),
      token: ready.token,
      ...brokerControl(send),
      ...assertions(send),
      inject: (rule) => injectFault(send, rule),
      outage: (outage) => startOutage(send, outage),
      clearFaults: async () => {
        await send("Vitrine could not remove the fault rules", "DELETE", "/v1/faults");
      },
      clear: async () => {
        await send("Vitrine could not be cleared", "POST", "/v1/clear");
      },
      reset: () => adminRequest(ready, "Vitrine could not be reset", "POST", "/v1/reset"),
      stop,
    };
    return withFailureReports({ entry, dataDir: ready.dataDir }, cluster);
  } catch (error) {
    await stop();
    throw error;
  }
}

/** jsdom and happy-dom send the `Origin` of their page, as a browser does. That of `about:blank` cannot be allowed. */
function simulatedOrigins(): string[] {
  const origin = (globalThis as { location?: { readonly origin?: string } }).location?.origin ?? "";
  // The test's own requests, such as one that creates a topic, have this origin too.
  return /^https?:/.test(origin) ? [`admin:${origin}`] : [];
}

/** Follows the convention of Kafka's container images: `num.partitions` becomes VITRINE_SET_NUM_PARTITIONS. */
function asEnvironment(settings: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [
      `VITRINE_SET_${name.toUpperCase().replaceAll("-", "__").replaceAll(".", "_")}`,
      value,
    ]),
  );
}

async function readyWithin(child: ChildProcess, timeoutMs: number | undefined): Promise<ReadyEvent> {
  let timer: NodeJS.Timeout | undefined;
  const timedOut = new Promise<Outcome<ReadyEvent>>((resolve) => {
    const message =
      timeoutMs === undefined
        ? `the cluster reported nothing for ${SILENCE_MAX_MS} ms; set startTimeoutMs to wait longer`
        : `the cluster was not ready after ${timeoutMs} ms; increase startTimeoutMs`;
    timer = setTimeout(() => resolve(failure(message)), timeoutMs ?? SILENCE_MAX_MS);
  });
  const onOutput = () => timer?.refresh();
  if (timeoutMs === undefined) child.stdout!.on("data", onOutput);
  const ready = await Promise.race([
    untilReady(child, (message) => process.emitWarning(`Vitrine: ${message}`)),
    timedOut,
  ]);
  child.stdout!.off("data", onOutput);
  clearTimeout(timer);
  if (!ready.ok) throw new Error(`Vitrine did not start: ${ready.message}`);
  return ready.value;
}

function securedMembers(ready: ReadyEvent): Omit<SecuredVitrine, keyof RunningVitrine> {
  const { username, password, ca_file: caFile, client_properties: clientProperties } = ready.security!;
  if (password === undefined) throw new Error(`Vitrine did not start: cannot read the password in ${ready.dataDir}`);
  return {
    security: { username, password, ca: readFileSync(caFile, "utf8"), caFile, clientProperties },
    async createUser(name, { password: chosen = randomBytes(16).toString("hex"), role, acls = [], replace } = {}) {
      const failure = `Vitrine could not create the user ${name}`;
      const path = `/v1/users/${encodeURIComponent(name)}`;
      if (replace)
        await adminRequest(ready, failure, "DELETE", path).catch((error: { readonly status?: number }) => {
          if (error.status !== 404) throw error;
        });
      await adminRequest(ready, failure, "PUT", path, { password: chosen, role });
      const own = acls.map((acl) => ({ ...acl, principal: `User:${name}` }));
      if (own.length > 0) await adminRequest(ready, failure, "POST", "/v1/acls", { acls: own });
      return { username: name, password: chosen };
    },
    createPageToken: (options) => createPageToken((...request) => adminRequest(ready, ...request), options),
  };
}
