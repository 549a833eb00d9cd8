/** Resending dead letters on real brokers. The model is the set of letters that were resent. */
import type { ReadRecord, ResendReply } from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { startGateway } from "../../test/small-gateway.ts";

const letter = (value: number, topic: string) => ({
  key: "k",
  value,
  headers: { own: "kept", "__connect.errors.topic": topic, "__connect.errors.partition": String(value % 3) },
});
const pathOf = (offsets: readonly number[]) => `/topics/dead/resend?positions=${offsets.map((at) => `0:${at}`).join()}`;

test("QD11 overlapping requests resend each letter once, to its partition and without its error headers", async () => {
  const { call, createTopic, get } = await startGateway();
  await createTopic("orders", [0, 0, 0]);
  await createTopic("dead", [0]);
  const all = Array.from({ length: 12 }, (_, at) => at);
  await call(
    "POST",
    "/topics/dead/records",
    all.map((at) => letter(at, "orders")),
  );
  const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const resent = new Set<number>();
  for (let round = 0; round < 3; round++) {
    const chosen = [1, 2, 3].map(() => randomBelow(random, all.length));
    const before = resent.size;
    for (const offset of chosen) resent.add(offset);
    const replies = await Promise.all([1, 2].map(() => call<ResendReply>("POST", pathOf(chosen))));
    expect(replies[0]!.resent + replies[1]!.resent).toBe(resent.size - before);
    const { skipped } = await call<ResendReply>("POST", `${pathOf(all)}&dry_run=1`);
    expect(new Set(skipped.map(({ offset }) => offset))).toEqual(resent);
  }
  const { records } = await get<{ records: ReadRecord[] }>("/topics/orders/records?offset=earliest");
  expect(records.toSorted((a, b) => Number(a.value) - Number(b.value))).toMatchObject(
    all.filter((at) => resent.has(at)).map((value) => ({ value, partition: value % 3, headers: [["own", "kept"]] })),
  );
});

test("a letter without a usable origin is skipped and stays, and a recreated topic is another one", async () => {
  const { call, createTopic, get, status } = await startGateway();
  await createTopic("dead", [0]);
  await createTopic("connect-configs", [0]);
  await call("POST", "/topics/dead/records", [{ value: 0 }, letter(1, "missing"), letter(2, "connect-configs")]);
  const reasons = ["no header", "missing is unknown", "connect-configs is unknown or internal", "no longer exists"];
  expect(await call("POST", pathOf([0, 1, 2, 3]))).toMatchObject({
    resent: 0,
    skipped: reasons.map((text) => ({ reason: expect.stringContaining(text) })),
  });
  expect(await call("POST", `${pathOf([0, 1, 2, 3])}&dry_run=1`)).toMatchObject({ resent: 3 });
  const { topic_id: id } = await get<{ topic_id: string }>("/topics/dead");
  await call("DELETE", "/topics/dead");
  await createTopic("dead", [1]);
  expect(await status("POST", `${pathOf([0])}&topic_id=${id}`)).toBe(412);
  for (const query of ["", "?positions=0", "?positions=0:-1"])
    expect(await status("POST", `/topics/dead/resend${query}`)).toBe(422);
});
