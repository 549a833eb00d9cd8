/** The unscoped handle on a cluster. Only wiring code holds it; everything else gets an engine bound to one caller. */
import {
  type ActionChange,
  type ActionType,
  type Actor,
  CONSOLE_RACK_ID,
  type NodeId,
  type Principal,
  NODE_PRINCIPAL,
  principalText,
  type Uuid,
} from "@vitrine/core";
import { ApiKey, type FetchRequest } from "@vitrine/protocol/types";
import type { AuditLog, Connections } from "./capabilities.ts";
import type { CallOptions, CallResult, ClusterHistory, Engine, PastCluster } from "./engine.ts";
import type { RecordedByTopic, RecordedDiscards, RecordedLosses } from "./losses.ts";
import type { TopicInfo } from "./metadata.ts";
import { type Visibility, type VisibilitySource, visibleActions } from "./visibility.ts";

export interface Caller {
  readonly principal: Principal;
  /** Recorded in the audit log. Without an actor, the caller's changes are not recorded. */
  readonly actor?: Actor;
  /** Its fetches do not count as outgoing traffic. */
  readonly isConsole?: boolean;
  /** Filters cached state. Without it, the caller sees everything. */
  readonly visibility?: VisibilitySource | undefined;
}

export interface Cluster {
  /** For the server's own background work. It sees everything, so it must never serve a request. */
  readonly internal: Engine;
  /** Cheap enough to call for every request. */
  engineFor(caller: Caller): Engine;
}

/** An engine whose connections and metadata serve many callers. Without a caller, it acts as the server itself. */
export interface SharedEngine extends Engine {
  call<Body>(apiKey: number, body: unknown, options: CallOptions, caller?: Caller): Promise<CallResult<Body>>;
  noteAction(action: ActionType, changes: readonly ActionChange[], caller?: Caller): void;
  quota(of: "produce" | "fetch", caller?: Caller): ReturnType<Engine["quota"]>;
}

/** A cluster in which all callers share one engine. */
export function sharedCluster(engine: SharedEngine): Cluster {
  return { internal: engine, engineFor: (caller) => new BoundEngine(engine, caller) };
}

/** A service's own engine, with its own permissions, whose changes the audit log attributes to `actor`. */
export function actingFor(engine: SharedEngine, actor: Actor | undefined): Engine {
  return actor === undefined ? engine : new BoundEngine(engine, { principal: NODE_PRINCIPAL, actor });
}

/**
 * The engine that reads settings which apply to a caller who may not read them, such as a topic's schema. That is the
 * server's own, unless the brokers require a login: they may accept only the caller's.
 */
export function settingsEngine(cluster: Cluster, callers: Engine): Engine {
  return callers.connections === null ? cluster.internal : callers;
}

class BoundEngine implements Engine {
  readonly selfId: NodeId | null;
  readonly isReadOnly: boolean;
  readonly #shared: SharedEngine;
  readonly #caller: Caller;

  constructor(shared: SharedEngine, caller: Caller) {
    this.#shared = shared;
    this.#caller = caller;
    this.selfId = shared.selfId;
    this.isReadOnly = shared.isReadOnly;
  }

  get connections(): Connections | null {
    const { connections } = this.#shared;
    return connections && { ...connections, hasOwnLogin: this.#caller.principal.loginId !== undefined };
  }

  get visibility(): Visibility | undefined {
    return this.#caller.visibility?.();
  }

  call<Body>(apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<Body>> {
    const isBrowsing = this.#caller.isConsole === true && apiKey === ApiKey.Fetch && !(body as FetchRequest).rackId;
    const sent = isBrowsing ? { ...(body as FetchRequest), rackId: CONSOLE_RACK_ID } : body;
    return this.#shared.call(apiKey, sent, options, this.#caller);
  }

  noteAction(action: ActionType, changes: readonly ActionChange[]): void {
    if (changes.length > 0) this.#shared.noteAction(action, changes, this.#caller);
  }

  topic(name: string): TopicInfo | undefined {
    return this.#ifVisible(this.#shared.topic(name));
  }

  topicById(id: Uuid): TopicInfo | undefined {
    return this.#ifVisible(this.#shared.topicById(id));
  }

  topics(): Iterable<TopicInfo> {
    const all = this.#shared.topics();
    return this.visibility === undefined ? all : [...all].filter((topic) => this.#ifVisible(topic));
  }

  get auditLog(): AuditLog | null {
    const { auditLog } = this.#shared;
    const { visibility } = this;
    if (auditLog === null || visibility === undefined) return auditLog;
    return { entries: () => visibleActions(visibility, principalText(this.#caller.principal), auditLog.entries()) };
  }

  get history(): ClusterHistory | null {
    const { history } = this.#shared;
    if (history === null || this.visibility === undefined) return history;
    const bound = (past: PastCluster | null) => past && { ...past, engine: new BoundEngine(past.engine, this.#caller) };
    return {
      first: () => history.first(),
      last: () => history.last(),
      quorumLosses: () => history.quorumLosses(),
      atOffset: (offset) => bound(history.atOffset(offset)),
      atTime: (timestampMs) => bound(history.atTime(timestampMs)),
      steps: (before, limit) =>
        history.steps(before, limit).map((step) => ({
          ...step,
          topics: step.topics.filter((topic) => this.#ifVisible(topic.after ?? topic.before)),
        })),
    };
  }

  get losses(): RecordedLosses | null {
    return this.#ofVisibleTopics(this.#shared.losses);
  }

  get discards(): RecordedDiscards | null {
    return this.#ofVisibleTopics(this.#shared.discards);
  }

  #ofVisibleTopics<Entry extends { readonly topic: string }>(
    recorded: RecordedByTopic<Entry> | null,
  ): RecordedByTopic<Entry> | null {
    if (recorded === null || this.visibility === undefined) return recorded;
    return {
      list: () => recorded.list().filter(({ topic }) => this.visibility?.canSee("topic", topic) !== false),
      dismissalRequest: (topicId) => recorded.dismissalRequest(topicId),
    };
  }

  #ifVisible(topic: TopicInfo | undefined): TopicInfo | undefined {
    return topic !== undefined && this.visibility?.canSee("topic", topic.name) === false ? undefined : topic;
  }

  // The remaining members are the same for every caller.

  get kind() {
    return this.#shared.kind;
  }

  get extensions() {
    return this.#shared.extensions;
  }

  get membership() {
    return this.#shared.membership;
  }

  get cache() {
    return this.#shared.cache;
  }

  get clusterId() {
    return this.#shared.clusterId;
  }

  broker(id: NodeId) {
    return this.#shared.broker(id);
  }

  brokers() {
    return this.#shared.brokers();
  }

  outage() {
    return this.#shared.outage();
  }

  controllerId() {
    return this.#shared.controllerId();
  }

  hasQuorum() {
    return this.#shared.hasQuorum();
  }

  isQuorumUnknown() {
    return this.#shared.isQuorumUnknown();
  }

  hasCaughtUp() {
    return this.#shared.hasCaughtUp();
  }

  metadataPosition() {
    return this.#shared.metadataPosition();
  }

  onMetadata(listener: () => void) {
    return this.#shared.onMetadata(listener);
  }

  refreshMetadata(topics: readonly string[] | null, attempt: "first" | "retry") {
    this.#shared.refreshMetadata(topics, attempt);
  }

  reloadMetadata(topics: readonly string[] | null) {
    return this.#shared.reloadMetadata(topics);
  }

  loadTopics(names: readonly string[] | null) {
    return this.#shared.loadTopics(names);
  }

  clusterSetting(name: string) {
    return this.#shared.clusterSetting(name);
  }

  quota(of: "produce" | "fetch") {
    return this.#shared.quota(of, this.#caller);
  }

  ages() {
    return this.#shared.ages();
  }
}
