/**
 * The ready file, from which other programs read a cluster's addresses. Written atomically once the cluster is ready.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import type { BrokerListeners } from "../layout/broker-listeners.ts";
import { hostPort, type NodeSpec } from "../layout/layout.ts";
import type { ServiceAddresses } from "../services/services.ts";
import { removeFile, replaceFile } from "../data-directory/atomic-file.ts";

export interface ReadySecurity {
  /** PEM certificates that verify every port. */
  readonly ca_file: string;
  readonly username: string;
  /** Absent once the administrator has changed the password, and in printed output. */
  readonly password?: string;
  /** Signs the administrator in to the console once, soon after start-up. Absent in printed output. */
  readonly ticket?: string;
  /** The administrator's settings for Kafka's Java clients and tools. */
  readonly client_properties: string;
}

export interface ReadyReport extends ServiceAddresses {
  readonly pid: number;
  readonly gateway: string;
  readonly token: string;
  /** Present if the cluster was started with `--secure`. */
  readonly security?: ReadySecurity;
  readonly controllers: readonly { readonly id: number; readonly pid: number }[];
  readonly brokers: readonly {
    readonly id: number;
    readonly pid: number;
    /** The advertised address of the first client listener. */
    readonly kafka: string;
    /** All client listeners; present if listeners or advertised addresses are configured. */
    readonly listeners?: readonly { readonly name: string; readonly bound: string; readonly advertised: string }[];
    readonly http: string;
    /** Peer listener. */
    readonly controller: string;
  }[];
}

/** The ready file of `vitrine attach`, which has no process information for brokers. */
export interface AttachedReport extends ServiceAddresses {
  readonly pid: number;
  readonly gateway: string;
  readonly cluster_id: string;
  /** Present with `--read-only`. */
  readonly read_only?: boolean;
  /** Present with `--secure`. */
  readonly security?: Pick<ReadySecurity, "ca_file">;
  readonly brokers: readonly { readonly id: number; readonly kafka: string }[];
  /** Present if the clusters are named. */
  readonly clusters?: readonly AttachedAddress[];
}

export interface AttachedAddress {
  readonly name: string;
  readonly url: string;
  readonly state: "up" | "down";
  readonly reason: string | null;
}

export interface RunningNode {
  readonly spec: NodeSpec;
  readonly pid: number | null;
}

export function readyReport(from: {
  readonly pid: number;
  readonly gateway: string;
  readonly token: string;
  readonly services: ServiceAddresses;
  readonly nodes: readonly RunningNode[];
  readonly security?: ReadySecurity | undefined;
  /** Turns the address that an HTTP listener is bound to into the URL for users. */
  readonly urlOf?: (host: string, port: number) => string;
}): ReadyReport {
  const { pid, gateway, token, services, nodes, security } = from;
  const { urlOf = (host, port) => `http://${hostPort(host, port)}` } = from;
  return {
    pid,
    gateway,
    token,
    ...(security && { security }),
    ...services,
    controllers: nodes
      .filter(({ spec }) => spec.kind === "controller")
      .map((node) => ({ id: node.spec.id, pid: node.pid ?? 0 })),
    brokers: nodes
      .filter(({ spec }) => spec.kind === "broker")
      .map(({ spec: { id, host, ports, listeners }, pid: brokerPid }) => ({
        id,
        pid: brokerPid ?? 0,
        ...kafkaAddresses(listeners!),
        http: urlOf(host, ports.http ?? 0),
        controller: hostPort(host, ports.peer),
      })),
  };
}

/** Standard output ends up in logs. Programs read a secured cluster's secrets from the ready file or the lock file. */
export function withoutSecrets(ready: ReadyReport): object {
  if (ready.security === undefined) return ready;
  return { ...ready, token: undefined, security: { ...ready.security, password: undefined, ticket: undefined } };
}

function kafkaAddresses({ clients, internal }: BrokerListeners) {
  const listeners = clients.map(({ name, bound, advertised }) => ({
    name,
    bound: hostPort(bound.host, bound.port),
    advertised: hostPort(advertised.host, advertised.port),
  }));
  return { kafka: listeners[0]!.advertised, ...(internal === null ? {} : { listeners }) };
}

/**
 * Writes the file atomically, readable only by this user because it contains the token. Returns an error message, or
 * null on success.
 */
export function saveReadyFile(path: string, report: ReadyReport | AttachedReport): string | null {
  const temporary = `${path}.${report.pid}.new`;
  try {
    mkdirSync(dirname(resolve(path)), { recursive: true });
    writeFileSync(temporary, `${JSON.stringify(report)}\n`, { mode: 0o600 });
    replaceFile(temporary, path);
    return null;
  } catch (error) {
    removeReadyFile(temporary);
    return `The ready file ${path} could not be written: ${error instanceof Error ? error.message : String(error)}`;
  }
}

/** A warning if git would pick the file up; null if it is ignored, outside a work tree, or git is not installed. */
export function gitExposureWarning(path: string): string | null {
  const args = ["-c", "core.fsmonitor=false", "check-ignore", "--quiet", "--", `./${basename(path)}`];
  const { status } = spawnSync("git", args, {
    cwd: dirname(resolve(path)),
    stdio: "ignore",
    timeout: 5_000,
    windowsHide: true,
  });
  if (status !== 1) return null;
  return `The ready file ${path} contains secrets, and git does not ignore it; add it to .gitignore.`;
}

/** Called at shutdown, and at start-up so that a killed cluster's file is not mistaken for the new one. */
export function removeReadyFile(path: string | null): void {
  try {
    if (path !== null) removeFile(path);
  } catch {
    // The path is then not writable either, which `saveReadyFile` reports.
  }
}
