/** Generates a seeded sequence of requests for one partition. It learns from the responses what each member holds. */
import { type Random, randomBelow, seededRandom } from "@vitrine/core";
import { type Compression, COMPRESSIONS } from "@vitrine/protocol";
import type { Configs } from "./client.ts";
import { type Acknowledgement, NO_ACQUISITION, type SessionRequest, type SessionResult, TYPE } from "./session.ts";

export const PROFILES = [
  "mixed",
  "releases",
  "lock-window",
  "read_uncommitted",
  "read_committed",
  "deletions",
] as const;
export type Profile = (typeof PROFILES)[number];
export const MEMBER_COUNT = 3;

export interface SessionStep {
  readonly type: "fetch" | "acknowledge";
  readonly member: number;
  readonly request: SessionRequest;
}

export type Step =
  | SessionStep
  | { readonly type: "produce"; readonly count: number; readonly compression: Compression }
  | { readonly type: "produceInTransaction"; readonly count: number }
  | { readonly type: "endTransaction"; readonly commits: boolean; readonly endOffset: number }
  | { readonly type: "deleteRecords"; readonly offset: number }
  | { readonly type: "lag" };

export class RandomSteps {
  readonly configs: Configs;
  readonly #profile: Profile;
  readonly #random: Random;
  /** Whether both brokers have the same start offset. See "an aborted record" in differences.ts. */
  readonly #hasSameStart: boolean;
  readonly #members = Array.from({ length: MEMBER_COUNT }, () => ({ hasSession: false, held: new Set<number>() }));
  /** The offset after each batch that has not been deleted. */
  readonly #batchEnds: number[] = [];
  #endOffset = 0;
  #acquiredEndOffset = 0;
  #isInTransaction = false;
  #hasStoredState = false;

  constructor(profile: Profile, seed: number) {
    this.#profile = profile;
    this.#random = seededRandom(seed * PROFILES.length + PROFILES.indexOf(profile));
    this.#hasSameStart = profile !== "read_committed" && profile !== "deletions";
    this.configs = {
      "share.delivery.count.limit": String(this.#pick([2, 3, 4, 5, 7])),
      "share.partition.max.record.locks": profile === "lock-window" ? "100" : "4000",
      "share.isolation.level": profile === "read_committed" ? profile : "read_uncommitted",
      "share.renew.acknowledge.enable": String(!this.#hasSameStart || this.#chance(80)),
    };
  }

  next(): Step {
    if (this.#chance(this.#profile === "releases" ? 7 : 22)) return this.#changeLog();
    if (this.#hasSameStart && this.#hasStoredState && this.#chance(6)) return { type: "lag" };
    const member = this.#below(MEMBER_COUNT);
    const { hasSession, held } = this.#members[member]!;
    const version = this.#pick([1, 2, 2]);
    const common = {
      version,
      ...(this.#chance(9) && { shareSessionEpoch: this.#pick([-1, -1, -1, 0, -2, 1_000_000]) }),
    };
    if (this.#chance(hasSession && held.size > 0 ? 25 : 88))
      return { type: "fetch", member, request: { ...common, ...this.#limits(version) } };

    const acknowledgements = this.#acknowledgements(held);
    const types = new Set(acknowledgements.flatMap((batch) => batch.slice(2)));
    const isRenewAck = version === 2 && this.#chance(types.has(TYPE.renew) ? 90 : 3);
    const request = { ...common, acknowledgements, isRenewAck };
    if (this.#chance(55)) return { type: "acknowledge", member, request };
    // Kafka fetches while it writes the acknowledgements, so they must not change what the fetch can acquire.
    const mayAcquire = this.#hasSameStart && this.#profile !== "lock-window" && !types.has(TYPE.release);
    const acquires = isRenewAck ? this.#chance(10) : mayAcquire;
    return { type: "fetch", member, request: { ...request, ...(acquires ? this.#limits(version) : NO_ACQUISITION) } };
  }

  observe({ member: at, request }: SessionStep, { errors, acquired }: SessionResult): void {
    if (errors.some((error) => error.startsWith("request"))) return;
    const member = this.#members[at]!;
    for (const [first, last, ...types] of errors.length === 0 ? (request.acknowledgements ?? []) : [])
      for (let offset = first; offset <= last; offset++)
        if ((types[offset - first] ?? types[0]) !== TYPE.renew && member.held.delete(offset))
          this.#hasStoredState = true;
    for (const [first, last] of acquired) for (let offset = first; offset <= last; offset++) member.held.add(offset);
    this.#acquiredEndOffset = Math.max(this.#acquiredEndOffset, ...acquired.map(([, last]) => last + 1));
    member.hasSession = request.shareSessionEpoch !== -1;
    if (!member.hasSession) member.held.clear();
  }

  #changeLog(): Step {
    // See "a partly deleted batch" in differences.ts for other offsets.
    if (this.#profile === "deletions" && this.#batchEnds.length > 0 && this.#chance(20))
      return { type: "deleteRecords", offset: this.#batchEnds.splice(0, 1 + this.#below(6)).at(-1)! };
    if (this.#isInTransaction && this.#chance(50)) {
      this.#isInTransaction = false;
      return { type: "endTransaction", commits: this.#chance(45), endOffset: ++this.#endOffset };
    }
    const count = 1 + this.#below(this.#pick(this.#profile === "lock-window" ? [4, 30, 90] : [1, 5, 20]));
    this.#batchEnds.push((this.#endOffset += count));
    if (!this.#profile.startsWith("read_") || this.#chance(40))
      return { type: "produce", count, compression: this.#pick(COMPRESSIONS) };
    this.#isInTransaction = true;
    return { type: "produceInTransaction", count };
  }

  #limits(version: number): SessionRequest {
    return {
      maxRecords: this.#pick([1, 2, 3, 7, 15, 40, 500]),
      batchSize: this.#pick([1, 4, 10, 500]),
      maxBytes: this.#chance(20) ? 1 + this.#below(700) : 1 << 20,
      shareAcquireMode: this.#below(version),
    };
  }

  #acknowledgements(held: ReadonlySet<number>): Acknowledgement[] {
    const spans: [number, number][] = [];
    const splitPercent = this.#pick([0, 5, 30]);
    for (const offset of [...held].toSorted((a, b) => a - b)) {
      const span = spans.at(-1);
      if (span?.[1] === offset - 1 && !this.#chance(splitPercent)) span[1] = offset;
      else spans.push([offset, offset]);
    }
    const types: number[] = [TYPE.accept, TYPE.accept, TYPE.release, TYPE.release, TYPE.reject, TYPE.gap];
    if (this.#chance(20)) types.push(TYPE.renew, TYPE.renew, TYPE.renew);
    const type = () => (this.#profile === "releases" && this.#chance(85) ? TYPE.release : this.#pick(types));
    const batches = spans
      .filter(() => this.#chance(85))
      .map(([first, last]): Acknowledgement => [
        first,
        last,
        ...Array.from({ length: this.#chance(30) ? last - first + 1 : 1 }, type),
      ]);
    if (batches.length === 0 || this.#chance(15)) batches.push(this.#doubtful(batches.at(-1)?.[1]));
    return batches;
  }

  /** A malformed acknowledgement, or one for offsets that the member may not hold. */
  #doubtful(previousOffset = this.#endOffset - this.#below(40)): Acknowledgement {
    const first = Math.max(0, previousOffset - 1 + this.#below(5));
    // See "a range across the start offset" in differences.ts.
    const mayCross = first >= this.#acquiredEndOffset || this.#members.some(({ held }) => held.size > 0);
    const last = Math.min(first + this.#below(6), mayCross ? Infinity : this.#acquiredEndOffset - 1);
    if (this.#hasSameStart && this.#chance(70)) return [first, last, this.#below(4)];
    return this.#pick<Acknowledgement>([
      [first + 1, first, TYPE.accept],
      [first, first],
      [first, first + 2, TYPE.accept, TYPE.accept],
      [first, first, 5],
      [first, first, -1],
    ]);
  }

  #below(end: number): number {
    return randomBelow(this.#random, end);
  }

  #chance(percent: number): boolean {
    return this.#below(100) < percent;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#below(items.length)]!;
  }
}
