import { deepStrictEqual, ok } from "node:assert";
import { randomBelow, seededRandom } from "@vitrine/core";
import type { SettleAction } from "@vitrine/protocol/types";
import { expect, it } from "vitest";
import type { Acquirer } from "../../src/share-partition/index.ts";
import { ACCEPT, GAP, Harness, type Receipt, REJECT, RELEASE, RENEW } from "./harness.ts";
import { Model, offsetsOf } from "./model.ts";

const SEEDS = 60;
const STEPS = 150;
const MEMBERS = ["a", "b"];
const ACTIONS: readonly SettleAction[] = [
  { type: "accept" },
  { type: "accept" },
  { type: "reject", reason: "bad" },
  { type: "release", delayMs: null, reason: null },
  { type: "release", delayMs: 0, reason: "later" },
  { type: "release", delayMs: 700, reason: null },
  { type: "extend", lockMs: 900 },
  { type: "return" },
  { type: "gap" },
  { type: "run_now" },
];

/** Applies the same random operations to the state machine and to the model. */
class Comparison {
  readonly #random;
  readonly #h: Harness;
  readonly #receipts: Receipt[] = [];
  #model: Model;
  #logStart = 0;
  #leases = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.#h = new Harness([5, 9], {
      lockDurationMs: 1_000,
      deliveryCountLimit: this.#pick([2, 3, 5, 8]),
      recordLocksMax: this.#pick([8, 25, 200]),
      hasDeadLetterTopic: this.#pick([true, false]),
      backoffMs: this.#pick([0, 0, 100]),
      backoffMaxMs: 350,
    });
    this.#model = new Model(this.#h.stored, this.#h.settings, this.#h.now.wallMs);
  }

  step(): void {
    const h = this.#h;
    const draw = this.#below(100);
    if (draw < 10) h.append(1 + this.#below(12), this.#pick(["data", "data", "data", "aborted", "control"] as const));
    else if (draw < 40) this.#acquire();
    else if (draw < 60) this.#acknowledge();
    else if (draw < 78) this.#settle();
    else if (draw < 86) this.#pass(this.#pick([50, 400, 1_000]));
    else if (draw < 89) this.#endSession();
    else if (draw < 94) this.#write();
    else if (draw < 96) this.#changeLeader();
    else if (draw < 97)
      this.#logStart = Math.min(h.endOffset, Math.max(this.#logStart, this.#model.start + this.#below(9)));
    else if (draw < 99) h.log.splice(this.#below(Math.max(0, h.log.length - 1)), h.log.length > 1 ? 1 : 0);
    else h.configure({ deliveryCountLimit: this.#pick([2, 4, 6]), hasDeadLetterTopic: this.#pick([true, false]) });
    h.partition.advanceLogStart(this.#logStart);
    this.#model.settings = h.settings;
    this.#model.finish(this.#logStart);
    this.#compare();
  }

  #below(end: number): number {
    return randomBelow(this.#random, end);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)]!;
  }

  #acquire(): void {
    const [h, model] = [this.#h, this.#model];
    const mode = this.#pick(["batch_optimized", "record_limit"] as const);
    const leaseId = `l${(this.#leases += 1)}`;
    const acquirer = this.#pick<Acquirer>([
      { type: "session", memberId: this.#pick(MEMBERS), mode, batchSize: 1 + this.#below(15) },
      { type: "lease", leaseId, worker: "w", lockMs: this.#pick([null, 300, 5_000]) },
    ]);
    const [max, readMax] = [1 + this.#below(25), 1 + this.#below(5)];
    const from = model.nextOffset(acquirer.type);
    const batches = h.log.filter(({ lastOffset }) => from !== null && lastOffset >= from).slice(0, readMax);
    const ranges = h.acquire(acquirer, max, readMax);
    if (from === null || batches.length === 0) return deepStrictEqual(ranges, []);
    if (acquirer.type === "session") return deepStrictEqual(ranges, model.fetch(acquirer, max, from, batches));
    deepStrictEqual(ranges, model.receive(acquirer, max, from, batches));
    for (const [first, last, deliveryCount] of ranges)
      for (const offset of offsetsOf(first, last))
        this.#receipts.push({ offset, leaseId, deliveryCount, stateEpoch: 7 });
  }

  #acknowledge(): void {
    const memberId = this.#pick(MEMBERS);
    const held = this.#model.heldBy(memberId);
    const type = () => this.#pick([ACCEPT, ACCEPT, RELEASE, RELEASE, RELEASE, REJECT, RENEW, GAP]);
    const batches: [number, number, ...number[]][] = [];
    for (let after = -1; batches.length < 2;) {
      const valid = held.filter((offset) => offset > after);
      if (batches.length > 0 && valid.length === 0) break;
      const anywhere = Math.max(after + 1, this.#model.start - 2 + this.#below(20));
      const first = valid.length > 0 && this.#below(10) > 0 ? this.#pick([valid[0]!, this.#pick(valid)]) : anywhere;
      let last = first + (this.#below(10) > 0 ? 0 : 3);
      while (held.includes(last + 1) && this.#below(12) > 0) last += 1;
      batches.push([first, last, ...(this.#below(3) > 0 ? [type()] : offsetsOf(first, last).map(type))]);
      after = last;
    }
    deepStrictEqual(this.#h.ack(memberId, ...batches), this.#model.acknowledge(memberId, batches));
  }

  #settle(): void {
    if (this.#receipts.length === 0) return;
    const receipt = this.#pick(this.#receipts.slice(-20));
    const action = this.#pick(ACTIONS);
    deepStrictEqual(this.#h.settle(receipt, action).status, this.#model.settle({ ...receipt, action }));
  }

  #pass(ms: number): void {
    this.#h.pass(ms);
    this.#model.pass(ms);
  }

  #endSession(): void {
    const memberId = this.#pick(MEMBERS);
    this.#h.partition.releaseMember(memberId, this.#h.now);
    for (const offset of this.#model.heldBy(memberId)) this.#model.retry(offset, false, null);
  }

  /** SP51: the stored state equals the model without the locks of sessions. */
  #write(): void {
    const [h, model] = [this.#h, this.#model];
    h.write();
    const loaded = new Model(h.stored, h.settings, h.now.wallMs);
    deepStrictEqual([loaded.start, loaded.totals], [model.start, model.totals]);
    for (const offset of offsetsOf(model.start, h.endOffset - 1)) {
      const [cell, stored] = [model.at(offset), loaded.at(offset)];
      if (cell.phase === "in_flight" && cell.holder?.type === "lease")
        for (const field of ["phase", "count", "holder", "untilMs"] as const)
          deepStrictEqual(stored[field], cell[field]);
      else if (cell.phase === "in_flight")
        ok(["waiting", "delayed"].includes(stored.phase) && stored.count <= cell.count);
      else deepStrictEqual(stored.phase, cell.phase);
      if (cell.phase !== "in_flight" && cell.phase !== "complete") deepStrictEqual(stored.count, cell.count);
      if (cell.phase === "delayed") deepStrictEqual(stored.untilMs, cell.untilMs);
    }
    const offsets = h.partition.deadLetters(3).map(({ offset }) => offset);
    deepStrictEqual(offsets, model.inPhase("archiving").slice(0, 3));
    h.partition.markDeadLettered(offsets);
    for (const offset of offsets) model.at(offset).phase = "complete";
  }

  #changeLeader(): void {
    const h = this.#h;
    if (this.#below(2) > 0) h.write();
    h.changeLeader();
    this.#model = new Model(h.stored, h.settings, h.now.wallMs);
    // As the leader does, because a stored lock may have expired.
    this.#pass(0);
  }

  #compare(): void {
    const [h, model] = [this.#h, this.#model];
    const [waiting, inFlight, delayed] = (["waiting", "in_flight", "delayed"] as const).map((phase) => {
      const offsets = model.inPhase(phase, h.endOffset);
      deepStrictEqual(
        h
          .status(phase)
          .records.map(({ offset, deliveryCount, untilMs }) => `${offset} ${deliveryCount} ${untilMs}`)
          .join(),
        offsets.map((at) => `${at} ${model.at(at).count} ${phase === "waiting" ? null : model.at(at).untilMs}`).join(),
      );
      return offsets;
    }) as [number[], number[], number[]];
    const { lastError: _, ...status } = h.status();
    deepStrictEqual(status, {
      startOffset: model.start,
      waiting: waiting.length,
      inFlight: inFlight.length,
      delayed: delayed.length,
      archiving: model.inPhase("archiving").length,
      oldestWaitingOffset: waiting[0] ?? null,
      totals: model.totals,
      records: [],
    });
    const nextMs = Math.min(...[...inFlight, ...delayed].map((offset) => model.at(offset).untilMs));
    deepStrictEqual(h.partition.nextDeadlineMs() - h.now.nowMs, nextMs - h.now.wallMs);
    for (const type of ["session", "lease"] as const)
      deepStrictEqual(h.partition.nextFetchOffset(type), model.nextOffset(type));
  }
}

it("random operations have the results of a model with one object per offset (SP1 SP2 SP7 SP51 SP60)", () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const comparison = new Comparison(seed);
    expect(() => {
      for (let step = 0; step < STEPS; step++) comparison.step();
    }, `seed ${seed}`).not.toThrow();
  }
});
