/**
 * The REST group members that this process hosts, by group and name. Their number is limited, and all leave on
 * shutdown.
 */
import { randomBytes } from "node:crypto";
import type { JoinGroupBody } from "@vitrine/api";
import { LruMap, ownValue, type TopicPartition } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, fail } from "@vitrine/kafka-client";
import { SharedLimit } from "../access/shared-limit.ts";
import { leaveAll } from "./hosted-member.ts";
import { memberGone, MemberSession } from "./member-session.ts";

/** The limit on REST and WebSocket group members per process. Each sends a heartbeat every three seconds. */
const MEMBERS_MAX = 1_000;
/** The number of departed members whose reason for leaving is retained. */
const DEPARTED_MAX = 1_000;

/** Counts the members that this process hosts across all callers. */
export function memberLimit(): SharedLimit {
  return new SharedLimit(
    MEMBERS_MAX,
    "too-many-members",
    `this process already hosts the maximum of ${MEMBERS_MAX} group members; remove some, or use another broker`,
  );
}

/**
 * One instance per principal. Names of departed members are retained for a while so that their callers can be given the
 * reason.
 */
export class MemberSessions {
  readonly #engine: Engine;
  readonly #takeSlot: () => () => void;
  readonly #sessions = new Map<string, MemberSession>();
  readonly #departed = new LruMap<string, string>(DEPARTED_MAX);

  constructor(engine: Engine, takeSlot: () => () => void) {
    this.#engine = engine;
    this.#takeSlot = takeSlot;
  }

  get isEmpty(): boolean {
    return this.#sessions.size === 0;
  }

  /** Returns the session with that name, or creates one and joins the group. */
  join(group: string, body: JoinGroupBody): { readonly session: MemberSession; readonly created: boolean } {
    const member = body.member ?? `${this.#prefix()}${randomBytes(5).toString("hex")}`;
    const key = keyOf(group, member);
    const known = this.#sessions.get(key);
    if (known !== undefined) {
      known.subscribe(body.topics);
      return { session: known, created: false };
    }
    const release = this.#takeSlot();
    const names = { group, member, servedBy: this.servedBy };
    const session = new MemberSession(this.#engine, names, body, (reason) => {
      release();
      this.#forget(key, reason);
    });
    this.#sessions.set(key, session);
    return { session, created: true };
  }

  /** Fails with an explanatory 404 if this process does not host the member. */
  async find(group: string, member: string): Promise<MemberSession> {
    const known = this.#sessions.get(keyOf(group, member));
    return known ?? fail(memberGone(group, member, await this.#explainMissing(group, member)));
  }

  /** The local member that owns the partition, if any. */
  ownerOf(group: string, { topic, partition }: TopicPartition): MemberSession | null {
    for (const session of this.#sessions.values()) {
      if (session.names.group === group && ownValue(session.assigned, topic)?.includes(partition) === true)
        return session;
    }
    return null;
  }

  closeAll(): Promise<void> {
    return leaveAll(this.#sessions.values(), `${this.servedBy} is stopping`);
  }

  /** This process's name in responses. */
  get servedBy(): string {
    const { selfId } = this.#engine;
    return selfId === null ? "gateway" : `broker ${selfId}`;
  }

  #prefix(): string {
    const { selfId } = this.#engine;
    return selfId === null ? "gateway-" : `broker${selfId}-`;
  }

  #forget(key: string, reason: string): void {
    // A session that ends during construction is registered after this, and fails on its next use.
    this.#sessions.delete(key);
    this.#departed.set(key, reason);
  }

  async #explainMissing(group: string, member: string): Promise<string> {
    const reason = this.#departed.get(keyOf(group, member));
    if (reason !== undefined) return `it left the group: ${reason}`;
    const home = /^(gateway|broker(\d+))-[0-9a-f]{10}$/.exec(member);
    if (home !== null && !member.startsWith(this.#prefix())) {
      const where = home[2] === undefined ? "the gateway" : `broker ${home[2]}`;
      return `${where} hosts it, if that process is still running; poll there`;
    }
    const description = await new Admin(this.#engine).findGroup(group).catch(() => null);
    const other = description?.members.find((row) => row.instanceId === member);
    if (other !== undefined)
      return (
        `the group has a member with that name (client ${other.clientId} at ${other.host}), hosted by another ` +
        "process that may have stopped; poll where you joined, or join here to replace it"
      );
    return `${this.servedBy} does not host this member; it may have restarted, which removes its members`;
  }
}

function keyOf(group: string, member: string): string {
  return `${group}\n${member}`;
}
