/** The fault rules of a gateway: adds and removes them, distributes them to the nodes, and waits for their hits. */
import { randomUUID } from "node:crypto";
import { type Fault, type FaultBody, rejectRequest } from "@vitrine/api";
import {
  closest,
  type FaultClaim,
  type FaultPoint,
  type FaultSync,
  type NodeId,
  type OutageMode,
  outageModeOf,
} from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey, FAULTS_TAG, jsonTag, newDescribeClusterRequest, tagJson } from "@vitrine/protocol/types";
import type { ProcessControl } from "../cluster/process-control.ts";
import { FaultLedger, type FaultState } from "./fault-ledger.ts";
import { NodeLink, type PollResult } from "./node-link.ts";

/** A node holds a poll for up to a second. */
const POLL_TIMEOUT_MS = 5_000;
/** How long a change waits for an unfenced broker that does not respond. */
const CONFIRM_WITHIN_MS = 10_000;
const THIS_PROCESS = "this process";

export class FaultRules {
  readonly #engine: Engine;
  readonly #local: FaultPoint;
  readonly #closing: AbortSignal;
  readonly #ownerId = randomUUID();
  readonly #ledger = new FaultLedger();
  readonly #links = new Map<NodeId | typeof THIS_PROCESS, NodeLink>();
  readonly #timers = new Map<number, { readonly dueMs: number; readonly timer: NodeJS.Timeout }>();
  readonly #waiters = new Set<() => void>();
  readonly #control: ProcessControl;
  #registryOutage: OutageMode | null = null;
  #registryChange: Promise<unknown> | undefined;

  /** `engine` must act as the node, which makes it use the brokers' peer listeners. */
  constructor(engine: Engine, local: FaultPoint, control: ProcessControl, closing: AbortSignal) {
    this.#control = control;
    control.useFaultRules?.(this);
    this.#engine = engine;
    this.#local = local;
    this.#closing = closing;
    const stopWatching = engine.onMetadata(() => this.#update());
    closing.addEventListener("abort", () => {
      stopWatching();
      this.#update();
    });
  }

  /** Resolves when the rule is in force on every running broker (FI6). Throws a problem if it is invalid. */
  async add(body: FaultBody): Promise<Fault> {
    if (body.outage !== undefined && body.broker !== undefined) this.#requireBroker(body.broker);
    const fault = this.#ledger.add(body, Date.now());
    await this.distribute();
    return this.#describe(fault);
  }

  list(): Fault[] {
    return this.#ledger.list().map((fault) => this.#describe(fault));
  }

  /** Waits until the rule has this many hits or has ended, for at most `waitMs`. null: there is no such rule. */
  async get(id: number, hits = 0, waitMs = 0, signal?: AbortSignal): Promise<Fault | null> {
    const fault = this.#ledger.get(id);
    if (fault === undefined) return null;
    await this.#until(() => fault.hits >= hits || fault.state !== "active" || signal?.aborted === true, waitMs);
    return this.#describe(fault);
  }

  /**
   * Removes one rule or all, and returns their final state. The requests that they delay continue at once, or with
   * `dropsRequests` lose their connection, so that they cannot write into a cluster that has been reset.
   */
  async remove(id?: number, { dropsRequests = false } = {}): Promise<Fault[]> {
    const removed = this.#ledger.list().filter((fault) => (id ?? fault.id) === fault.id);
    for (const fault of removed) this.#ledger.remove(fault.id, dropsRequests);
    // This closes the connections that hang.
    if (dropsRequests && this.#registryOutage === "hang") this.#setRegistryOutage("refuse");
    if (removed.length > 0) await this.distribute();
    return removed.map((fault) => this.#describe(fault));
  }

  /** Resolves when every running broker has the current rules. */
  async distribute(): Promise<void> {
    const { version } = this.#ledger;
    this.#update();
    const isAwaited = (node: NodeId | typeof THIS_PROCESS, { confirmedVersion, failure }: NodeLink) =>
      confirmedVersion < version &&
      failure !== "down" &&
      failure !== "rejected" &&
      (node === THIS_PROCESS || this.#engine.broker(node)?.fenced === false);
    await this.#registryChange;
    return this.#until(() => ![...this.#links].some(([node, link]) => isAwaited(node, link)), CONFIRM_WITHIN_MS);
  }

  /** An outage of one broker has no hits, so nothing else would show that it had no effect. */
  #requireBroker(broker: number): void {
    const processes = this.#control.rows().filter(({ kind }) => kind === "broker");
    const ids = new Set([...processes, ...this.#engine.brokers()].map(({ id }) => id));
    if (ids.has(broker)) return;
    const detail = `broker ${broker} does not exist; the ids are ${[...ids].join(", ")}`;
    rejectRequest("unknown-process", detail);
  }

  #setRegistryOutage(mode: OutageMode | null): void {
    if (mode !== this.#registryOutage) this.#registryChange = this.#control.setRegistryOutage?.(mode);
    this.#registryOutage = mode;
  }

  #update(): void {
    if (this.#ledger.version === 0) return;
    this.#setTimers();
    const ofRegistry = this.#ledger.list().filter(({ state, rule }) => state === "active" && rule.schema_registry);
    this.#setRegistryOutage(outageModeOf(ofRegistry.map(({ rule }) => rule)));
    const others = this.#engine.brokers().filter(({ id }) => id !== this.#engine.selfId);
    for (const node of [THIS_PROCESS, ...others.map(({ id }) => id)] as const) {
      if (!this.#links.has(node)) this.#links.set(node, this.#openLink(node));
      this.#links.get(node)!.update();
    }
    for (const check of this.#waiters) check();
  }

  /** An active rule has a timer for its expiry, and an exhausted one for the end of its delays. */
  #setTimers(): void {
    const dueMsOf = (fault?: FaultState) =>
      fault?.state === "active" ? fault.expires_ms : (fault?.holds_until_ms ?? null);
    for (const [id, { dueMs, timer }] of this.#timers) {
      if (dueMs === dueMsOf(this.#ledger.get(id))) continue;
      clearTimeout(timer);
      this.#timers.delete(id);
    }
    for (const fault of this.#ledger.list()) {
      const dueMs = dueMsOf(fault);
      if (dueMs === null || this.#timers.has(fault.id)) continue;
      const expire = () => {
        this.#ledger.expire(fault.id);
        this.#update();
      };
      this.#timers.set(fault.id, { dueMs, timer: setTimeout(expire, Math.max(1, dueMs - Date.now())).unref() });
    }
  }

  #openLink(node: NodeId | typeof THIS_PROCESS): NodeLink {
    return new NodeLink({
      ownerId: this.#ownerId,
      ledger: this.#ledger,
      send: (poll, signal) =>
        node === THIS_PROCESS ? this.#pollLocally(poll, signal) : this.#pollBroker(node, poll, signal),
      isWanted: () => !this.#closing.aborted && (node === THIS_PROCESS || this.#engine.broker(node) !== undefined),
      onPolled: () => this.#update(),
    });
  }

  #pollLocally(poll: FaultSync, signal: AbortSignal): Promise<PollResult> {
    return new Promise((resolve) => {
      signal.addEventListener("abort", () => resolve("no-response"));
      this.#local.sync(poll, resolve);
    });
  }

  /** DescribeCluster only carries the tag. A broker that rejects the poll responds without it (FI9). */
  async #pollBroker(node: NodeId, poll: FaultSync, signal: AbortSignal): Promise<PollResult> {
    // A 0.6.0 broker sends a bare array without `wantsEnvelope`.
    const request = newDescribeClusterRequest({ unknownTags: [jsonTag(FAULTS_TAG, { ...poll, wantsEnvelope: true })] });
    const options = { to: { node }, timeoutMs: POLL_TIMEOUT_MS, longPoll: true, signal };
    const result = await this.#engine.call(ApiKey.DescribeCluster, request, options);
    if (!result.ok) return result.reason === "refused" ? "down" : "no-response";
    return (tagJson(result.body, FAULTS_TAG) as { claims: FaultClaim[] } | null)?.claims ?? "rejected";
  }

  #until(isDone: () => boolean, waitMs: number): Promise<void> {
    if (waitMs === 0 || isDone()) return Promise.resolve();
    return new Promise((resolve) => {
      const finish = () => {
        clearTimeout(timer);
        this.#waiters.delete(check);
        resolve();
      };
      const check = () => (isDone() || this.#closing.aborted ? finish() : undefined);
      const timer = setTimeout(finish, waitMs);
      this.#waiters.add(check);
    });
  }

  #describe(fault: FaultState): Fault {
    const warnings = fault.state === "active" ? [...this.#selectorWarnings(fault.rule), ...this.#linkWarnings()] : [];
    return { ...fault, last_hits: [...fault.last_hits], warnings };
  }

  /** These are not errors, because a test may add a rule before the topic is created. */
  *#selectorWarnings({ topic: name, partition, broker }: FaultBody): Iterable<string> {
    if (broker !== undefined && this.#engine.broker(broker) === undefined) yield `broker ${broker} does not exist`;
    if (name === undefined) return;
    const topic = this.#engine.topic(name);
    if (topic === undefined) {
      const names = Array.from(this.#engine.topics(), (other) => other.name);
      const near = closest(name, names);
      yield `topic ${name} does not exist${near === undefined ? "" : `; did you mean ${near}?`}`;
    } else if (partition !== undefined && partition >= topic.partitions.length)
      yield `${name}-${partition} does not exist: the topic's last partition is ${topic.partitions.length - 1}`;
  }

  *#linkWarnings(): Iterable<string> {
    for (const [node, { failure }] of this.#links) {
      if (failure === "rejected")
        yield `broker ${node} accepts no fault rules from this gateway; check the cluster secret`;
      if (failure === "no-response") yield `broker ${node} does not respond to the gateway, and may not apply the rule`;
    }
  }
}
