/** The unscoped handle on a cluster. Only wiring code holds it; everything else gets an engine bound to one caller. */
import type { Action, ActionChange, ActionType, Actor, NodeId, Principal, Uuid } from "@vitrine/core";
import type { CallOptions, CallResult, ClusterHistory, Engine, PastCluster } from "./engine.ts";
import type { TopicInfo } from "./metadata.ts";
import type { Visibility, VisibilityPolicy } from "./visibility.ts";

export interface Caller {
  readonly principal: Principal;
  /** Recorded in the audit log. Without an actor, the caller's changes are not recorded. */
  readonly actor?: Actor;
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

/** A cluster in which all callers share one engine. By default, every principal sees everything. */
export function sharedCluster(engine: SharedEngine, policy?: VisibilityPolicy): Cluster {
  return { internal: engine, engineFor: (caller) => new BoundEngine(engine, caller, policy?.(caller.principal)) };
}

/** `Required` makes it a compile error to leave out a new optional member. The omitted ones serve only live feeds. */
class BoundEngine implements Required<Omit<Engine, "isAttached" | "wasHidden" | "heardFrom">> {
  readonly selfId: NodeId | null;
  readonly isAttached?: true;
  readonly isReadOnly: boolean;
  readonly visibility: Visibility | undefined;
  readonly #shared: SharedEngine;
  readonly #caller: Caller;

  constructor(shared: SharedEngine, caller: Caller, visibility: Visibility | undefined) {
    this.#shared = shared;
    this.#caller = caller;
    this.visibility = visibility;
    this.selfId = shared.selfId;
    this.isReadOnly = shared.isReadOnly === true;
    if (shared.isAttached) this.isAttached = true;
  }

  call<Body>(apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<Body>> {
    return this.#shared.call(apiKey, body, options, this.#caller);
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
    if (visibility === undefined) return all;
    return all.flatMap((action) => {
      const changes = action.changes.filter((change) => isChangeVisible(visibility, change));
      return changes.length === 0 ? [] : [{ ...action, changes }];
    });
  }

  get history(): ClusterHistory | undefined {
    const { history } = this.#shared;
    if (history === undefined || this.visibility === undefined) return history;
    const bound = (past: PastCluster | null) =>
      past && { ...past, engine: new BoundEngine(past.engine, this.#caller, this.visibility) };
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

function isChangeVisible(visibility: Visibility, { of, name, field }: ActionChange): boolean {
  // The change of a committed offset names its topic only in the field.
  const topic = /^offset of (.+)-\d+$/.exec(field)?.[1];
  if (topic !== undefined && !visibility.canSee("topic", topic)) return false;
  return (of !== "topic" && of !== "group" && of !== "transaction") || visibility.canSee(of, name);
}
