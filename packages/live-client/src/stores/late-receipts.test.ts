/** A store that has seen a value removed meets another store of its client, which still shows that value. */
import { describe, expect, test } from "vitest";
import { ModelPage, ModelTopic } from "../../test/model-topic.ts";
import { scriptNetwork, tick } from "../../test/scripted-network.ts";
import type { LatestStoreOptions } from "../browser.ts";
import { OBSERVER, type Observer } from "../client-activity.ts";

scriptNetwork();

const ROW = { filter: { key: "k" } };

/** `slow` has written "own", and has only the receipt, because its subscription delivers nothing. */
async function open() {
  const topic = new ModelTopic<string>();
  const page = new ModelPage(topic);
  const mount = (store: typeof page.store) => ({ ...store, leave: store.subscribe(() => {}) });
  const slow = mount(page.store);
  await page.roundTrip();
  const others = () => page.readers.slice(1);
  const write = async () => {
    void slow.set("k", "own");
    page.serve();
    await page.respond();
    await tick(3_250);
    expect(page.shown()).toBe("own");
  };
  const clear = async (readers = others()) => {
    topic.log = topic.log.map(() => undefined);
    for (const { options } of readers) {
      const observer = Reflect.get(options, OBSERVER) as Observer;
      observer.logStart!(0, topic.log.length);
      observer.expired!();
    }
    await tick(250);
  };
  const mountNew = (options: LatestStoreOptions<string>) => mount(page.newStore(options));
  return { topic, page, slow, mount, mountNew, write, clear, deliver: () => page.deliver(Infinity, others()) };
}

type Site = Awaited<ReturnType<typeof open>>;
type Mounted = ReturnType<Site["mount"]>;

const valueOf = (store: Mounted) => store.getSnapshot().values.get("k");

/** Each returns a store that has no value, because it knows that "own" was removed. */
const REMOVALS: Record<string, (site: Site) => Promise<Mounted>> = {
  async "a clear of its record"({ mountNew, write, deliver, clear }) {
    const row = mountNew(ROW);
    await deliver();
    await write();
    await deliver();
    await clear();
    return row;
  },
  async "a clear during a backlog"({ page, mountNew, write, deliver, clear, topic }) {
    const row = mountNew(ROW);
    await deliver();
    await write();
    page.reconnect();
    topic.append("x", "not delivered");
    await page.deliver(1, page.readers.slice(1));
    await clear();
    return row;
  },
  async "a load after a delete"({ topic, mountNew, write }) {
    await write();
    topic.append("k", null);
    const prefix = mountNew({ filter: { keyPrefix: "k" } });
    await tick();
    return prefix;
  },
  ...Object.fromEntries(
    [ROW, { ...ROW, from: "earliest" as const }].map((options) => [
      `a cursor that has skipped its record, with ${JSON.stringify(options)}`,
      async ({ topic, mountNew, write, deliver }: Site) => {
        const row = mountNew(options);
        await deliver();
        await write();
        topic.log = [undefined];
        await deliver();
        await tick(250);
        return row;
      },
    ]),
  ),
};

describe.each(Object.entries(REMOVALS))("after %s", (_, remove) => {
  test("a remounted store does not take the value's receipt from another (PW4)", async () => {
    const site = await open();
    const store = await remove(site);
    expect([valueOf(store), valueOf(site.slow)]).toEqual([undefined, "own"]);
    store.leave();
    expect(valueOf(site.mount(store))).toBeUndefined();
  });
});

test("a store that joins a selection during its backlog does not bring a removed value back (SO2, PW4)", async () => {
  const { topic, page, slow, mount, mountNew, write } = await open();
  await write();
  slow.leave();
  topic.append("k", null);
  const loaded = mountNew({});
  await page.roundTrip();
  page.reconnect();
  expect([valueOf(mount(slow)), valueOf(loaded)]).toEqual([undefined, undefined]);
});

test("a store does not join a selection with the receipt of a value that it has seen deleted (SO2)", async () => {
  const { topic, mountNew, write } = await open();
  await write();
  topic.append("k", null);
  const other = new ModelPage(topic);
  other.store.subscribe(() => {});
  await tick();
  expect(valueOf(mountNew({ initial: other.store.toInitial() }))).toBeUndefined();
});

test("a store does not join a selection at the same cursor that has not seen a clear (SO2)", async () => {
  const { topic, page, mountNew, write } = await open();
  await write();
  await page.deliver();
  topic.log = [undefined];
  const other = new ModelPage(topic);
  other.store.subscribe(() => {});
  await tick();
  expect(valueOf(mountNew({ initial: other.store.toInitial() }))).toBeUndefined();
});

test("a store of one key keeps a receipt until the later record at which it starts has arrived (PW4)", async () => {
  const { topic, page, mountNew, write, deliver } = await open();
  await write();
  topic.append("k", "later");
  const row = mountNew(ROW);
  page.readers[1]!.offset = 1;
  void row.tryUpdate("k", () => undefined).catch(() => {});
  page.delaysReads = true;
  await tick(250);
  expect(valueOf(row)).toBe("own");
  await deliver();
  expect(valueOf(row)).toBe("later");
});

test.each([
  ["its cursor", (site: Site) => site.page.deliver()],
  ["the log start", (site: Site) => site.clear(site.page.readers)],
])("an outdated store's update does not bring back a value that another has seen %s pass (PW1)", async (_, pass) => {
  const site = await open();
  const { topic, page, slow, write } = site;
  topic.append("k", null);
  await page.deliver();
  await write();
  const other = new ModelPage(topic);
  other.store.subscribe(() => {});
  await tick();
  const outdated = page.newStore({ initial: other.store.toInitial() });
  topic.log = topic.log.map(() => undefined);
  await pass(site);
  await tick(250);
  expect(valueOf(slow)).toBeUndefined();
  void outdated.tryUpdate("k", (before = "") => `${before}!`);
  expect(valueOf(slow)).toBe("!");
});
