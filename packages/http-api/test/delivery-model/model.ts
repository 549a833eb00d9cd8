/** What was written to a topic, and which records and gaps each reader may therefore get next. No I/O. */

export const PARTITIONS = [0, 1] as const;

/** A record's value names its place, so that a record of an earlier topic is recognized. */
export interface Value {
  readonly incarnation: number;
  readonly partition: number;
  readonly offset: number;
}

export interface Gap {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  readonly reason: string;
}

/** It changes before the real log does, because readers can be faster than the response to the change. */
export interface Log {
  readonly records: { readonly key: string; isCompacted: boolean }[];
  start: number;
}

export interface Topic {
  readonly name: string;
  /** The topics that have had the name, oldest first. */
  readonly incarnations: { id: string; readonly logs: readonly Log[] }[];
}

export interface Group {
  readonly name: string;
  /** The end of what any member has processed. */
  readonly processed: Map<Log, number>;
  /** A lower bound of the committed offset. */
  readonly committed: Map<Log, number>;
}

interface Position {
  readonly incarnation: number;
  readonly log: Log;
  readonly next: number;
}

/**
 * A gap does not name the new topic, and an assignment does not name its offsets. The model therefore holds every
 * position that explains the events so far, and an event that leaves none is a violation.
 */
export class ReaderModel {
  readonly name: string;
  readonly violations: string[] = [];
  readonly gapReasons = new Set<string>();
  readonly #topic: Topic;
  readonly #key: string | undefined;
  readonly #group: Group | undefined;
  readonly #partitions: { positions: Position[]; isNewMember: boolean; readonly events: string[] }[];

  constructor(name: string, topic: Topic, { key, group }: { readonly key?: string; readonly group?: Group } = {}) {
    this.name = name;
    this.#topic = topic;
    this.#key = key;
    this.#group = group;
    this.#partitions = topic.incarnations[0]!.logs.map((log) => ({
      positions: [{ incarnation: 0, log, next: 0 }],
      isNewMember: false,
      events: [],
    }));
  }

  record({ partition, offset, value }: { partition: number; offset: number; value: Value }): void {
    this.#partitions[partition]!.isNewMember = false;
    this.#step(partition, `${value.incarnation}/${offset}`, (at) => {
      const isStored = value.incarnation === at.incarnation && value.partition === partition && value.offset === offset;
      const isNext = isStored && this.#selects(at.log.records[offset]!.key) && this.#reaches(at, offset);
      return isNext ? [{ ...at, next: offset + 1 }] : [];
    });
  }

  /** A gap may cover only records that were deleted. */
  gap({ partition, from, to, reason }: Gap): void {
    this.gapReasons.add(reason);
    this.#step(partition, `${reason}(${from},${to})`, (at) => {
      if (reason === "topic_recreated")
        return this.#starts(partition)
          .filter((start) => start.incarnation > at.incarnation && this.#reaches(start, to))
          .map((start) => ({ ...start, next: to }));
      const isDeleted = from < to && this.#reaches({ ...at, next: Math.min(to, at.log.start) }, to);
      return reason === "retention" && isDeleted && this.#reaches(at, from) ? [{ ...at, next: to }] : [];
    });
  }

  /** A new member knows no earlier topic, so it needs no gap to start in a later one. */
  joined(): void {
    for (const state of this.#partitions) state.isNewMember = true;
  }

  /** Only now may a member return to records that are not committed, or skip those that another has processed. */
  assigned(partitions: readonly number[]): void {
    for (const partition of partitions) {
      const state = this.#partitions[partition]!;
      const logs = new Set(state.positions.map(({ log }) => log));
      state.positions.push(...this.#starts(partition).filter(({ log }) => state.isNewMember || logs.has(log)));
      state.events.push("assigned");
    }
  }

  /** Describes each partition with records that the reader, or its group, still has to get. */
  missing(): string[] {
    return this.#topic.incarnations.at(-1)!.logs.flatMap((log, partition) => {
      const end = log.records.length;
      const isDone = this.#group
        ? this.#group.processed.get(log) === end
        : this.#partitions[partition]!.positions.some((at) => at.log === log && this.#reaches(at, end));
      return isDone ? [] : this.#describe(partition, `has not reached offset ${end}`);
    });
  }

  /** Without a committed offset, reading starts at the log start of that moment. */
  #starts(partition: number): Position[] {
    return this.#topic.incarnations.flatMap(({ logs }, incarnation) => {
      const log = logs[partition]!;
      const committed = this.#group?.committed.get(log);
      const last = Math.max(this.#group?.processed.get(log) ?? 0, committed === undefined ? log.start : 0);
      return Array.from({ length: last + 1 }, (_, next) => ({ incarnation, log, next })).slice(committed);
    });
  }

  #selects(key: string): boolean {
    return this.#key === undefined || key === this.#key;
  }

  /** Whether the reader can move forward to `offset` without missing a record. */
  #reaches({ log, next }: Position, offset: number): boolean {
    return next <= offset && log.records.slice(next, offset).every((one) => one.isCompacted || !this.#selects(one.key));
  }

  #step(partition: number, event: string, successors: (at: Position) => Position[]): void {
    if (this.violations.length > 0) return;
    const state = this.#partitions[partition]!;
    // An event determines the offset, so one position per log remains.
    state.positions = [...new Map(state.positions.flatMap(successors).map((at) => [at.log, at])).values()];
    if (state.positions.length === 0) this.violations.push(this.#describe(partition, `must not get ${event}`));
    state.events.push(event);
    const processed = this.#group?.processed;
    for (const { log, next } of state.positions) processed?.set(log, Math.max(processed.get(log) ?? 0, next));
  }

  #describe(partition: number, problem: string): string {
    const events = this.#partitions[partition]!.events.slice(-12).join(" ");
    return `${this.name} ${problem} in partition ${partition}, after: ${events}`;
  }
}
