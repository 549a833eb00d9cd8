/** Several stores of two clients write two keys under random events. The topic's log is the reference. */
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { ModelPage, ModelTopic } from "../../test/model-topic.ts";
import { problem, scriptNetwork, tick } from "../../test/scripted-network.ts";
import type { UpdateResult } from "../browser.ts";

scriptNetwork();

const FIRST_SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 0) * 30;
const SEEDS = Array.from({ length: 30 }, (_, at) => FIRST_SEED + at);
const KEYS = ["k", "x"];
const SELECTIONS = [{}, {}, { filter: { key: "k" } }, { filter: { keyPrefix: "" } }];
const FAILURES = [problem(403), problem(503, "busy", { retriable: true })];
/** A key's value lists the calls that have written it, and an update declines a list of this length. */
const FULL = 3;

type Page = ModelPage<number[]>;

interface Call {
  readonly id: number;
  readonly page: Page;
  readonly key: string;
  /** The length of the log at the call, and when it was settled. */
  readonly startOffset: number;
  endOffset?: number;
  /** Undefined if it failed. */
  result?: Partial<UpdateResult<number[]>>;
}

interface Mount {
  readonly page: Page;
  readonly store: Page["store"];
  readonly keys: readonly string[];
  leave?: (() => void) | undefined;
  /** By key: since it has listened, the newest offset that it has shown, or whose write has resolved. */
  readonly seenOffsets: Map<string, number>;
}

const offsetOf = (version: string) => Number(version.split(".")[1]);

class Run {
  readonly topic = new ModelTopic<number[]>();
  readonly pages = [new ModelPage(this.topic), new ModelPage(this.topic)];
  readonly calls: Call[] = [];
  readonly mounts = this.pages.flatMap((page) =>
    SELECTIONS.map((options): Mount => {
      const keys = KEYS.filter((key) => key === (options.filter?.key ?? key));
      return { page, store: page.newStore(options), keys, seenOffsets: new Map() };
    }),
  );

  /** The offset of the record that a call wrote. Only `tryUpdate` and `set` are used, so each has its own. */
  offsetsOf({ id }: Call): number[] {
    return this.topic.log.flatMap((record) => (record!.value?.at(-1) === id ? record!.offset : []));
  }

  write({ page, store }: Mount, key: string, id: number, isSet: boolean): void {
    const call: Call = { id, page, key, startOffset: this.topic.log.length };
    this.calls.push(call);
    const done = isSet
      ? store.set(key, [id]).then(() => ({ isWritten: true }))
      : store.tryUpdate(key, (ids = []) => (ids.length < FULL ? [...ids, id] : undefined));
    void done
      .then((result) => {
        call.result = result;
        for (const { seenOffsets, leave } of this.mounts.filter((mount) => mount.page === page))
          if (leave) seenOffsets.set(key, Math.max(seenOffsets.get(key) ?? -1, ...this.offsetsOf(call)));
      })
      .catch(() => {})
      .then(() => (call.endOffset = this.topic.log.length));
  }

  toggle(mount: Mount): void {
    mount.leave?.();
    mount.leave = mount.leave ? undefined : mount.store.subscribe(() => {});
    mount.seenOffsets.clear();
  }

  /** A listening store shows what its client has pending, and otherwise a record that never gets older. */
  checkSnapshots(): void {
    for (const { page, store, keys, seenOffsets } of this.mounts.filter(({ leave }) => leave))
      for (const key of keys) {
        const entry = store.getSnapshot().entry(key);
        const isPending = this.calls.some((one) => one.page === page && one.key === key && one.endOffset === undefined);
        expect(entry?.isPending ?? false).toBe(isPending);
        expect(store.getSnapshot().values.get(key)).toEqual(entry?.value);
        if (isPending) continue;
        const offset = entry ? offsetOf(entry.version!) : -1;
        expect([entry?.value, offset >= (seenOffsets.get(key) ?? -1)]).toEqual([this.topic.log[offset]?.value, true]);
        seenOffsets.set(key, offset);
      }
  }

  checkResult(call: Call): void {
    const { id, key, result, startOffset, endOffset } = call;
    const offsets = this.offsetsOf(call);
    expect(offsets).toHaveLength(result?.isWritten ? 1 : 0);
    if (result?.version === undefined) return;
    const offset = offsetOf(result.version);
    expect(result.value).toEqual(this.topic.log[offset]!.value);
    if (result.isWritten) return expect(result.value).toEqual([...(this.topic.last(key, offset)?.value ?? []), id]);
    // The declined value was the key's at some moment of the call.
    expect([result.value!.length, offset < endOffset!]).toEqual([FULL, true]);
    expect(offset).toBeGreaterThanOrEqual(this.topic.last(key, startOffset)?.offset ?? 0);
  }
}

test.each(SEEDS)("results and snapshots agree with the log: seed %d (SO5, PW3, PW4, PW10)", async (seed) => {
  const random = seededRandom(seed);
  const below = (count: number) => randomBelow(random, count);
  const pick = <Item>(items: readonly Item[]) => items[below(items.length)]!;
  const run = new Run();
  const { topic, pages, mounts, calls } = run;
  for (const page of pages) page.delaysReads = true;
  for (let id = 0; id < 500; id++) {
    const [mount, event] = [pick(mounts), below(100)];
    const { page } = mount;
    if (event < 12) run.write(mount, pick(mount.keys), id, below(4) === 0);
    else if (event < 14) topic.append(pick(KEYS), [-id - 1]);
    else if (event < 20) run.toggle(mount);
    else if (event < 40) page.serve();
    else if (event < 42) page.serve(pick(FAILURES));
    else if (event < 68) await page.respond(below(page.responses.length));
    else if (event < 92)
      await page.deliver(
        1 + below(4),
        page.readers.filter(() => below(2) === 0),
      );
    else if (event < 94) page.reconnect();
    else if (event < 96) topic.stableOffset = topic.stableOffset === undefined ? topic.log.length : undefined;
    else await tick(1_000);
    await tick();
    run.checkSnapshots();
  }
  topic.stableOffset = undefined;
  for (let round = 0; calls.some(({ endOffset }) => endOffset === undefined); round++) {
    expect(round).toBeLessThan(500);
    await tick(100);
    for (const page of pages) await page.roundTrip().then(() => run.checkSnapshots());
  }
  for (const call of calls) run.checkResult(call);
  for (const page of pages)
    for (const key of KEYS) {
      const offsets = calls.flatMap((call) => (call.page === page && call.key === key ? run.offsetsOf(call) : []));
      expect(offsets).toEqual(offsets.toSorted((a, b) => a - b));
    }
  // A store of one key loads it with the same request as a read, so its load may be among the delayed responses.
  for (const page of pages) {
    page.delaysReads = false;
    while (page.responses.length > 0) await page.respond();
  }
  for (const { store, keys } of mounts) {
    const loaded = store.load();
    for (let round = 0; round < 3; round++)
      await tick(300).then(() => Promise.all(pages.map((page) => page.deliver())));
    await loaded;
    expect(keys.map((key) => store.getSnapshot().values.get(key))).toEqual(keys.map((key) => topic.last(key)?.value));
  }
});
