/** The routes that describe logs and transactions, on real brokers, compared with what the test wrote. */
import { text } from "node:stream/consumers";
import type { BatchesReply, PartitionProducerList, Problem, TopicDetail, TransactionList } from "@vitrine/api";
import { expect, test } from "vitest";
import { TransactionalClient } from "../../../broker/test/transactional-client.ts";
import { startGateway } from "../../test/small-gateway.ts";

/**
 * The log of `orders` has a plain record (0), a committed transaction (1, 2 and its marker at 3), and two open ones:
 * `pay-b` (4, 5) and `repay` (6). `pay-b` has also written offset 3 of `users`.
 */
async function withTransactions() {
  const gateway = await startGateway();
  await gateway.createTopic("orders", [1]);
  await gateway.createTopic("users", [3]);
  const [done, first, second] = ["pay-a", "pay-b", "repay"].map((id, index) => {
    const producer = new TransactionalClient(gateway.cluster, id);
    producer.init({ timeoutMs: 600_000 + index });
    return producer;
  }) as [TransactionalClient, TransactionalClient, TransactionalClient];
  done.write("orders", "a", "bb");
  done.end(true);
  await gateway.pass(50);
  first.write("orders", "ccc", "dddd");
  first.write("users", "e");
  second.write("orders", "fffff");
  return { ...gateway, done, first, second };
}

test("transactions are listed, described and aborted by their ID", async () => {
  const { call, get, pass, status, done, first, second } = await withTransactions();
  const listed = async (query: string) =>
    (await get<TransactionList>(`/transactions?${query}`)).data.map((row) => `${row.transactional_id} ${row.state}`);
  expect(await listed("prefix=pay")).toEqual(["pay-a CompleteCommit", "pay-b Ongoing"]);
  expect(await listed("open=1")).toEqual(["pay-b Ongoing", "repay Ongoing"]);
  expect(await listed("state=CompleteCommit")).toEqual(["pay-a CompleteCommit"]);
  expect(await listed("state=CompleteCommit&open=1")).toEqual([]);
  const described = await get("/transactions/pay-b");
  expect(described).toEqual({
    transactional_id: "pay-b",
    state: "Ongoing",
    producer_id: first.producerId,
    producer_epoch: first.producerEpoch,
    coordinator: first.coordinator(),
    timeout_ms: 600_001,
    since_ms: expect.any(Number),
    open_ms: expect.any(Number),
    partitions: { orders: [0], users: [0] },
    positions: [
      { topic: "orders", partition: 0, first_offset: 4, high_watermark: 7, held_back: 3 },
      { topic: "users", partition: 0, first_offset: 3, high_watermark: 4, held_back: 1 },
    ],
  });
  expect((await get<TransactionList>("/transactions?prefix=repay&positions=1")).data).toMatchObject([
    { positions: [{ first_offset: 6, held_back: 1 }] },
  ]);

  const url = "/topics/orders/partitions/0/producers";
  const producers = async (query = "") =>
    Object.fromEntries(
      (await get<PartitionProducerList>(url + query)).data.map((row) => [
        row.producer_id,
        [row.transactional_id, row.first_offset, row.hanging],
      ]),
    );
  const open = { [first.producerId]: ["pay-b", 4, false], [second.producerId]: ["repay", 6, false] };
  expect(await producers("?open=1")).toEqual(open);
  expect(await producers()).toMatchObject({ ...open, [done.producerId]: [null, null, false] });
  expect(await status("POST", `${url}/${second.producerId}/abort`)).toBe(409);

  expect(await call("POST", "/transactions/repay/abort?dry_run=1")).toMatchObject({ dry_run: true, state: "Ongoing" });
  expect(await call("POST", "/transactions/pay-b/abort")).toMatchObject({ dry_run: false, state: "Ongoing" });
  await pass(50);
  expect(await listed("open=1")).toEqual(["repay Ongoing"]);
  expect(await get("/actions?action=abort-transaction")).toMatchObject({
    data: [{ changes: [{ name: "pay-b", before: "Ongoing", after: "aborted" }] }],
  });
});

test("batches, single records and contents distinguish committed, open and aborted records", async () => {
  const { get, pass, send, status, first, second } = await withTransactions();
  const url = "/topics/orders/partitions/0";
  expect(await status("GET", `${url}/records/4`)).toBe(416);
  expect(await get(`${url}/records/5?isolation=uncommitted`)).toMatchObject({ offset: 5, value: "dddd" });
  first.end(false);
  await pass(50);
  const batches = async (query = "") =>
    (await get<BatchesReply>(`${url}/batches${query}`)).batches.map((batch) => [
      batch.base_offset,
      batch.marker ?? batch.transaction,
      batch.marker === null ? batch.records!.map((record) => record.value_bytes) : [],
    ]);
  const all = [
    [0, null, ['"orders-0@0"'.length]],
    [1, "committed", [1, 2]],
    [3, "commit", []],
    [4, "aborted", [3, 4]],
    [6, "open", [5]],
    [7, "abort", []],
  ];
  expect(await batches()).toEqual(all);
  expect(await batches("?offset=1&until=4")).toEqual(all.slice(1, 3));
  expect(await batches("?limit=2")).toEqual(all.slice(-2));
  expect(await batches("?limit=3&order=oldest")).toEqual(all.slice(0, 2));
  expect((await send<Problem>("GET", `${url}/records/3?isolation=uncommitted`)).json).toMatchObject({
    status: 404,
    hint: "the next record is at offset 4",
  });
  expect(await send("GET", `${url}/records/2/value`)).toMatchObject({ text: "bb", headers: { "vitrine-offset": "2" } });
  // An open transaction could still add records.
  expect(await status("GET", "/topics/orders/contents")).toBe(409);
  second.end(false);
  await pass(50);
  expect(await get("/topics/orders/contents")).toMatchObject({ records: [0, 1, 2].map((offset) => ({ offset })) });
  expect(await status("GET", "/topics/orders/contents?count=4")).toBe(409);
  expect(await get(`/topics/users/contents?filter=${encodeURIComponent('key = "k1"')}`)).toMatchObject({
    records: [{ offset: 1, value: "users-0@1" }],
  });
});

test("a compaction and a deletion remove records from the named partition, or from all", async () => {
  const { call, createTopic, finish, get, open, status } = await startGateway();
  await createTopic("prices", [4, 6, 5]);
  expect(await status("POST", "/topics/prices/compact")).toBe(409);
  await call("PATCH", "/topics/prices/config", { "cleanup.policy": "compact,delete" });
  // Partition N gets new values for N + 1 keys.
  const updates = [0, 1, 2].flatMap((partition) =>
    Array.from({ length: partition + 1 }, (_, index) => ({ partition, key: `k${index}`, value: "new" })),
  );
  await call("POST", "/topics/prices/records", updates);
  expect(await call("POST", "/topics/prices/compact?partition=1")).toMatchObject({
    topic: "prices",
    complete: true,
    partitions: [{ partition: 1, records_removed: 2 }],
  });
  const events = await finish(text(await open("POST", "/topics/prices/compact", { accept: "text/event-stream" })));
  expect(JSON.parse(/event: result\ndata: (.*)\n\n$/.exec(events)![1]!)).toMatchObject({
    records_removed: 1 + 3,
    partitions: [1, 0, 3].map((removed, partition) => ({ partition, records_removed: removed })),
  });

  const url = "/topics/prices/partitions";
  expect(await call("POST", `${url}/1/accept-loss`)).toEqual({ topic: "prices", partition: 1, lost: [] });
  expect(await call("DELETE", `${url}/1/records?before=3`)).toEqual({ topic: "prices", partition: 1, log_start: 3 });
  expect(await call("DELETE", `${url}/0/records?before=latest`)).toMatchObject({ log_start: 5 });
  const { partitions } = await get<TopicDetail>("/topics/prices");
  expect(partitions.map((row) => `${row.log_start}-${row.high_watermark}`)).toEqual(["5-5", "3-8", "0-8"]);
  expect(await call("DELETE", "/topics/prices/records")).toEqual({ topic: "prices", log_start: { 0: 5, 1: 8, 2: 8 } });
});
