/** The faults that last for many seconds. Each ends on a condition, and not after a fixed time. */
import { setTimeout as sleep } from "node:timers/promises";
import { callInOneTurn, clearQuietTopic, kafkaWrite, playActions, withoutResponses } from "./actions.ts";
import { KEYS } from "./books.ts";
import type { Run } from "./run.ts";

/** No call has this key, so its transaction holds up no conditional write. */
const IMPORTED_KEY = "imported";

/** The pages go on writing behind an open transaction, and their stores must admit that they are behind. */
export async function holdTransaction(run: Run): Promise<void> {
  const commits = run.below(2) === 0;
  // Several keys, so that the transaction holds back more than one partition.
  const writes = [1, 2].map((number) => ({ key: `${IMPORTED_KEY}-${run.below(9)}-${number}`, isTombstone: false }));
  await run.kafka.transact(writes, commits, async () => {
    await playActions(run, 60);
    for (const key of KEYS) await run.kafka.write({ key, isTombstone: false });
    await run.untilHonest();
    await playActions(run, 120);
    // No call may have to wait for the end of the transaction.
    await run.untilActionsEnd();
  });
}

/** The transaction has written a key that the pages update. Their conditions cannot be decided until it ends. */
export async function holdKey(run: Run): Promise<void> {
  const write = kafkaWrite(run);
  await run.kafka.transact([write], run.below(2) === 0, async () => {
    for (const page of run.pages) callInOneTurn(run, page, 3, write.key);
    // Longer than the server waits for it (GW8), so that the stores have to retry.
    await sleep(6_000);
  });
}

/** One page's line carries far less than is written, and its stores must admit that they are behind. */
export async function congestLine(run: Run): Promise<void> {
  const { network } = run.pick(run.pages);
  network.responseBytesPerSecond = 1_000;
  // A backlog of minutes, so the stores cannot pass by catching up.
  await Promise.all(Array.from({ length: 1_500 }, () => run.kafka.write(kafkaWrite(run))));
  await run.untilHonest();
  network.responseBytesPerSecond = Infinity;
}

/** The server stores a set whose response never arrives, so the client has to give up without knowing. */
export async function loseResponsesPermanently(run: Run): Promise<void> {
  const page = run.pick(run.pages);
  const [store, key] = [page.stores[0]!, run.pick(KEYS)];
  // A topic's first write needs a response before it is sent.
  await page.call(store, { key, method: "set" });
  await withoutResponses(run, page, true, async () => {
    const lost = page.call(store, { key, method: "set" });
    callInOneTurn(run, page, 3, key);
    await lost;
  });
}

export const LONG_ACTIONS = [holdTransaction, holdKey, congestLine, clearQuietTopic];
