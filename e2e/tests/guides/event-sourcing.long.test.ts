import { expect, test } from "vitest";
import { Guide } from "./guide.ts";

test("concurrent withdrawals do not overdraw the account of the event sourcing guide", async () => {
  await using guide = await Guide.open("messaging#event-sourcing");
  await guide.run("retention.ms");
  await guide.run("If-None-Match");
  expect(JSON.parse((await guide.run("If-None-Match")).stdout)).toMatchObject({ status: 412 });

  guide.project.write("withdraw.sh", guide.block("Idempotency-Key"));
  const lines = (await guide.run("for teller")).stdout.trim().split("\n");
  const [declined, done] = ["declined: the balance is 10", "withdrew 30"];
  expect(lines.toSorted()).toEqual([declined, declined, done, done, done]);
  const records = [100, -30, -30, -30].map((amount) => ({ value: { amount } }));
  expect(JSON.parse((await guide.run("order=oldest")).stdout)).toMatchObject({ records });
});
