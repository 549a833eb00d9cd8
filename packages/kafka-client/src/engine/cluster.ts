/** The unscoped handle on a cluster. Only wiring code holds it; everything else gets an engine bound to one caller. */
import {
  type Action,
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

/** `Required` makes it a compile error to leave out a new optional member. The omitted ones serve only live feeds. */
class BoundEngine implements Required<Omit<Engine, "isAttached" | "controllerEpoch" | "wasHidden" | "recordContact">> {
  readonly selfId: NodeId | null;
  readonly isAttached?: true;
  readonly isReadOnly: boolean;
  readonly hasOwnLogin: boolean;
  readonly #shared: SharedEngine;
  readonly #caller: Caller;

  constructor(shared: SharedEngine, caller: Caller) {
    this.#shared = shared;
    this.#caller = caller;
    this.selfId = shared.selfId;
    this.isReadOnly = shared.isReadOnly === true;
    this.hasOwnLogin = caller.principal.loginId !== undefined;
    if (shared.isAttached) this.isAttached = true;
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

  actions(): readonly Action[] {
    const { visibility } = this;
    const all = this.#shared.actions();
    return visibility === undefined ? all : visibleActions(visibility, principalText(this.#caller.principal), all);
  }

  get history(): ClusterHistory | undefined {
    const { history } = this.#shared;
    if (history === undefined || this.visibility === undefined) return history;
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

  removedBrokers() {
    return this.#shared.removedBrokers?.() ?? [];
  }

  get losses(): RecordedLosses | undefined {
    return this.#ofVisibleTopics(this.#shared.losses);
  }

  get discards(): RecordedDiscards | undefined {
    return this.#ofVisibleTopics(this.#shared.discards);
  }

  #ofVisibleTopics<Entry extends { readonly topic: string }>(
    recorded: RecordedByTopic<Entry> | undefined,
  ): RecordedByTopic<Entry> | undefined {
    if (recorded === undefined || this.visibility === undefined) return recorded;
    return {
      list: () => recorded.list().filter(({ topic }) => this.visibility?.canSee("topic", topic) !== false),
      dismissalRequest: (topicId) => recorded.dismissalRequest(topicId),
    };
  }

  #ifVisible(topic: TopicInfo | undefined): TopicInfo | undefined {
    return topic !== undefined && this.visibility?.canSee("topic", topic.name) === false ? undefined : topic;
  }

  // The remaining members are the same for every caller.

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
    return this.#shared.outage?.() ?? null;
  }

  controllerId() {
    return this.#shared.controllerId();
  }

  hasQuorum() {
    return this.#shared.hasQuorum();
  }

  isQuorumUnknown() {
    return this.#shared.isQuorumUnknown?.() ?? false;
  }

  hasCaughtUp() {
    return this.#shared.hasCaughtUp?.() ?? true;
  }

  metadataPosition() {
    return this.#shared.metadataPosition();
  }

  onMetadata(listener: () => void) {
    return this.#shared.onMetadata(listener);
  }

  refreshMetadata(topics: readonly string[] | null, attempt: "first" | "retry") {
    this.#shared.refreshMetadata?.(topics, attempt);
  }

  closeConnection(node: NodeId, name: string) {
    this.#shared.closeConnection?.(node, name);
  }

  async awaitBroker(node: NodeId) {
    await this.#shared.awaitBroker?.(node);
  }

  async reloadMetadata(topics: readonly string[] | null) {
    return (await this.#shared.reloadMetadata?.(topics)) ?? true;
  }

  async loadTopics(names: readonly string[] | null) {
    return (await this.#shared.loadTopics?.(names)) ?? true;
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
