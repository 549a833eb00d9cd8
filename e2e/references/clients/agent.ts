/**
 * A common interface to every client library under test. Each library runs in its own process, driven by a small
 * program (an agent). The agent reads one JSON object per line (`{id, op, args}`), responds with `{id, result}` or
 * `{id, error}`, and also reports group membership events (`{event, ...}`). Each scenario is therefore written once,
 * and a member can be killed by its pid.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { waitFor } from "../../fixtures/cluster/cluster.ts";

export const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
export type Codec = (typeof CODECS)[number];

export interface RecordToSend {
  readonly partition?: number;
  readonly key: string | null;
  /** null: a tombstone. */
  readonly value: string | null;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timestampMs?: number;
}

export interface RecordRead {
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: Readonly<Record<string, string>>;
}

interface GroupDescription {
  /** Kafka's state name in lower case, without spaces: `stable`, `empty`, `dead`, ... */
  readonly state: string;
  readonly members: readonly { readonly instanceId: string | null; readonly clientId: string }[];
}

export interface CommittedOffset {
  readonly partition: number;
  readonly offset: number;
  /** Null if the client does not expose it. */
  readonly metadata: string | null;
}

/** The arguments and result of each agent operation. */
export interface Operations {
  createTopic: [
    { topic: string; partitions: number; replication: number; configs?: Record<string, string> },
    Record<string, never>,
  ];
  deleteTopic: [{ topic: string }, Record<string, never>];
  createPartitions: [{ topic: string; count: number }, Record<string, never>];
  topics: [Record<string, never>, string[]];
  topicConfig: [{ topic: string }, Record<string, string>];
  setTopicConfig: [{ topic: string; configs: Record<string, string> }, Record<string, never>];
  /** Advances the log start offset to `before`. */
  deleteRecords: [{ topic: string; partition: number; before: number }, Record<string, never>];
  offsets: [{ topic: string }, { partition: number; low: number; high: number }[]];
  groups: [Record<string, never>, string[]];
  describeGroup: [{ group: string }, GroupDescription];
  committed: [{ group: string; topic: string }, CommittedOffset[]];
  deleteGroup: [{ group: string }, Record<string, never>];
  /** Produces with acks=all and Java's partitioner, and waits for all acknowledgements. */
  produce: [
    { topic: string; records: readonly RecordToSend[]; codec: Codec; messageBytesMax?: number },
    Record<string, never>,
  ];
  /** Reads `count` records from all partitions, starting at the earliest offset or at `fromMs`. */
  read: [{ topic: string; count: number; fromMs?: number; messageBytesMax?: number }, RecordRead[]];
  /**
   * Sends `0`, `1`, ... to partition 0 with an idempotent producer, ten at a time, until `more` values after `finish`.
   * Emits `sent` events with the acknowledged count, and returns the total.
   */
  sequence: [{ topic: string; more: number }, { count: number }];
  finish: [Record<string, never>, Record<string, never>];
  /**
   * Joins a group and consumes, from the earliest offset if none is committed. Emits `record` events, and `assigned`
   * events with the full assignment.
   */
  join: [
    {
      group: string;
      topic: string;
      sessionTimeoutMs: number;
      maxPollIntervalMs?: number;
      instanceId?: string;
      autoCommit: boolean;
      /**
       * Selects the consumer protocol (KIP-848). The broker then sets the session timeout, and a topic that starts with
       * ^ is a regular expression.
       */
      protocol?: "consumer";
    },
    Record<string, never>,
  ];
  /** Stops polling, at the latest after the next record, until `resume`. Heartbeats continue. */
  stall: [Record<string, never>, Record<string, never>];
  resume: [Record<string, never>, Record<string, never>];
  /** Commits as the current group member. */
  commit: [{ offsets: readonly { topic: string; partition: number; offset: number; metadata: string }[] }, object];
  leave: [Record<string, never>, Record<string, never>];
  /**
   * Consumes in a share group until `count` deliveries are acknowledged, and leaves. In explicit mode, a record's value
   * lists the acknowledgement of each delivery, such as `release,reject`; `renew` renews the lock and then accepts.
   * `recordLimit` selects the acquire mode `record_limit`. It fails if an acknowledgement fails.
   */
  shareConsume: [
    { group: string; topic: string; count: number; mode: "implicit" | "explicit"; recordLimit?: number },
    { key: string; deliveryCount: number }[],
  ];
}

export type Operation = keyof Operations;

export type AgentEvent =
  | { readonly event: "assigned"; readonly partitions: readonly number[] }
  | { readonly event: "record"; readonly record: RecordRead }
  | { readonly event: "sent"; readonly count: number };

export interface ClientAgent {
  readonly name: string;
  call<O extends Operation>(op: O, args: Operations[O][0]): Promise<Operations[O][1]>;
  readonly events: readonly AgentEvent[];
  /** Stops the client without leaving its group. */
  kill(): Promise<void>;
}

interface Pending {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: Error) => void;
  readonly timer: NodeJS.Timeout;
}

/** Shorter than the test timeout, so that a failure names the operation. */
const RESPONSE_TIMEOUT_MS = 100_000;
/** Longer, because the test finishes a sequence only after all clients have made progress. */
const SEQUENCE_TIMEOUT_MS = 150_000;

/** Lines of diagnostic output retained for failure messages. */
const DIAGNOSTIC_LINES_MAX = 40;

/** A handle to an agent process. */
export class AgentProcess implements ClientAgent {
  readonly name: string;
  readonly events: AgentEvent[] = [];
  readonly #child: ChildProcess;
  readonly #pending = new Map<number, Pending>();
  readonly #diagnostics: string[] = [];
  #nextId = 1;

  constructor(name: string, program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) {
    this.name = name;
    this.#child = spawn(program, args, { stdio: ["pipe", "pipe", "pipe"], env: { ...process.env, ...env } });
    createInterface({ input: this.#child.stdout! }).on("line", (line) => this.#take(line));
    createInterface({ input: this.#child.stderr! }).on("line", (line) => this.#keep(line));
    this.#child.stdin!.on("error", () => {});
    this.#child.on("exit", (code, signal) => this.#fail(`ended (${signal ?? code})`));
    // A failed spawn emits `error` but no `exit`.
    this.#child.on("error", (error) => this.#fail(`has failed: ${error.message}`));
  }

  get pid(): number {
    return this.#child.pid!;
  }

  call<O extends Operation>(op: O, args: Operations[O][0]): Promise<Operations[O][1]> {
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      if (this.#child.exitCode !== null || this.#child.signalCode !== null) {
        reject(this.#failure("has ended"));
        return;
      }
      const timeoutMs = op === "sequence" ? SEQUENCE_TIMEOUT_MS : RESPONSE_TIMEOUT_MS;
      const timer = setTimeout(() => {
        this.#pending.delete(id);
        reject(this.#failure(`has not answered ${op} ${JSON.stringify(args).slice(0, 200)} for ${timeoutMs} ms`));
      }, timeoutMs);
      this.#pending.set(id, {
        resolve: (result) => resolve(result as Operations[O][1]),
        reject,
        timer,
      });
      this.#child.stdin!.write(`${JSON.stringify({ id, op, args })}\n`);
    });
  }

  async kill(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exited = new Promise<void>((resolve) => this.#child.once("exit", () => resolve()));
    this.#child.kill("SIGKILL");
    await exited;
  }

  #take(line: string): void {
    let message: { id?: number; result?: unknown; error?: string } & Partial<AgentEvent>;
    try {
      message = JSON.parse(line);
    } catch {
      this.#keep(line);
      return;
    }
    if (message.id === undefined) {
      this.events.push(message as AgentEvent);
      return;
    }
    const pending = this.#pending.get(message.id);
    this.#pending.delete(message.id);
    clearTimeout(pending?.timer);
    if (message.error === undefined) pending?.resolve(message.result);
    else pending?.reject(this.#failure(`answers: ${message.error}`));
  }

  #fail(what: string): void {
    for (const { reject, timer } of this.#pending.values()) {
      clearTimeout(timer);
      reject(this.#failure(what));
    }
    this.#pending.clear();
  }

  #keep(line: string): void {
    this.#diagnostics.push(line.slice(0, 500));
    if (this.#diagnostics.length > DIAGNOSTIC_LINES_MAX) this.#diagnostics.shift();
  }

  #failure(what: string): Error {
    const diagnostics = this.#diagnostics.length === 0 ? "" : `; it also said:\n${this.#diagnostics.join("\n")}`;
    return new Error(`${this.name} ${what}${diagnostics}`);
  }
}

/** A member's current partitions, or null before its first assignment. */
export function assignedTo(member: ClientAgent): readonly number[] | null {
  const last = member.events.findLast((event) => event.event === "assigned");
  return last === undefined ? null : last.partitions.toSorted((a, b) => a - b);
}

/** What a member has read so far. */
export function recordsOf(member: ClientAgent): readonly RecordRead[] {
  return member.events.flatMap((event) => (event.event === "record" ? [event.record] : []));
}

/** Waits until the members share exactly these partitions, each at least one and none twice. */
export async function untilShared(members: readonly ClientAgent[], partitions: readonly number[]): Promise<void> {
  const wanted = partitions.join();
  const shares = () => members.map((member) => assignedTo(member) ?? []);
  await waitFor(
    () =>
      shares().every((share) => share.length > 0) &&
      shares()
        .flat()
        .toSorted((a, b) => a - b)
        .join() === wanted,
    {
      what: () =>
        `partitions ${wanted} to be shared; they are ${members.map(({ name }, at) => `${name}'s ${JSON.stringify(shares()[at])}`).join(", ")}`,
      timeoutMs: 40_000,
    },
  );
}
