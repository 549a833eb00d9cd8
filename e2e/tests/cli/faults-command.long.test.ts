/** `vitrine faults`, and fault rules in `vitrine status`. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Fault } from "@vitrine/api";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";

const dir = mkdtempSync(join(tmpdir(), "vitrine-faults-"));
const PASSWORD = "a-long-test-password";
let cluster: RunningCluster;
const { run, shell } = await commandLine(() => ({ cwd: dir }));
const local = (line: string, input = "") => run([...line.split(" "), "--data-dir", cluster.dataDir], input);
const failure = (code: number, text: string) => ({ code, stderr: expect.stringContaining(text) });

beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "2"] });
  await createTopic(cluster, "orders");
});
afterAll(async () => {
  await cluster?.stop();
  rmSync(dir, { recursive: true, force: true });
});

test("a rule is added, shown by status and the metrics, awaited and removed", async () => {
  const added = await local("faults add --request Produce --topic orders --error INVALID_RECORD --times 2");
  expect(added).toMatchObject({ code: 0, stderr: expect.stringContaining("expires in 5m") });
  const id = Number(added.stdout);
  expect(await local("produce orders", "one")).toMatchObject(failure(1, `fault rule ${id}`));
  expect(await local(`faults wait ${id}`)).toMatchObject({ code: 0, stdout: `Fault rule ${id} has 1 hit.\n` });

  const description = "Produce for topic orders: fail with INVALID_RECORD, 2 times";
  expect((await local("status")).stdout).toMatch(new RegExp(`^1 active fault rule.*\n.* ${description} \\(1 hit`, "m"));
  expect(JSON.parse((await local("status --json")).stdout)).toMatchObject({
    faults: { active: 1, rules: [{ id, description, hits: 1 }] },
  });
  expect(await (await fetch(`${cluster.ready.brokers[1]!.http}/metrics`)).text()).toMatch(/^vitrine_fault_rules 1$/m);
  expect((await local("faults list")).stdout).toMatch(new RegExp(`^${id} +active +1 +\\S+ +${description}$`, "m"));

  await local("produce orders", "two");
  expect(await local(`faults wait ${id} --hits 3`)).toMatchObject(failure(1, "2 of 3 hits and has ended"));
  expect((await local("status")).stdout).not.toContain("fault rule");
  expect((await local(`faults remove ${id}`)).stdout).toContain(`Removed fault rule ${id} after 2 hits.`);
  expect(await local(`faults remove ${id}`)).toMatchObject(failure(2, "does not exist"));
});

test("every flag reaches the rule, and a failed wait repeats the warnings", async () => {
  const added = await local(
    "faults add --request TxnOffsetCommit --topic ordres --partition 0 --group g --client-id c " +
      "--transactional-id t --broker 1 --via kafka --error NOT_COORDINATOR --applied --delay 1.5s " +
      "--response-delay 20ms --times 4 --skip 1 --share 25% --seed 7 --expires-in 1h --json",
  );
  const { id, rule } = JSON.parse(added.stdout) as Fault;
  const selectors = { topic: "ordres", partition: 0, group: "g", client_id: "c", transactional_id: "t", broker: 1 };
  const effects = { error: "NOT_COORDINATOR", applied: true, delay_ms: 1_500, response_delay_ms: 20 };
  const limits = { times: 4, skip: 1, share: 0.25, seed: 7, expires_in_ms: 3_600_000 };
  expect(rule).toEqual({ request: "TxnOffsetCommit", via: "kafka", ...selectors, ...effects, ...limits });
  expect(added.stderr).toContain("did you mean orders?");
  const waited = await local(`faults wait ${id} --timeout 50ms`);
  expect(waited).toMatchObject(failure(1, "0 of 1 hit after 50ms"));
  expect(waited.stderr).toMatch(/No request matched it\. Warning: topic ordres does not exist/);
  expect(JSON.parse((await local("faults clear --json")).stdout)).toMatchObject([{ id, state: "removed" }]);
});

test.each([
  ["faults add --request produce --delay 1s", "did you mean Produce?"],
  ["faults add --request Fetch --error NONE", "is not a Kafka error; the choices are"],
  ["faults add --count-only --delay 1s", "count_only excludes"],
  ["faults add --request Fetch", "pass --error, --disconnect, --delay, --response-delay or --count-only"],
  ["faults add --request Fetch --delay 5000", "a duration with a unit"],
  ["faults add --request Fetch --delay 6m", "--delay must be from 0ms to 5m, not 6m"],
  ["faults clear --token wrong", "The token was rejected; pass the cluster's start-up token"],
])("%s is rejected", async (line, text) => {
  expect(await local(line)).toMatchObject(failure(1, text));
});

test.each(["", "--secure"])("exec %s passes the credentials", async (flag) => {
  const script = `npx vitrine exec ${flag} --topic orders -- sh -ec '
    id=$(npx vitrine faults add --request Produce --delay 10ms)
    echo one | npx vitrine produce orders
    npx vitrine faults wait $id
    npx vitrine faults clear'`;
  const { code, stdout, stderr } = await shell(script, dir);
  expect(code, stderr).toBe(0);
  expect(stdout).toContain("Removed fault rule 1 after 1 hit.");
});

test("on a secured cluster, status gives a viewer the count without the rules", async () => {
  await using secured = await startCluster({ secure: true, args: ["--brokers", "1"] });
  const at = ["--data-dir", secured.dataDir];
  expect((await run(["users", "add", "vera", "--role", "viewer", "--password-file", "-", ...at], PASSWORD)).code).toBe(
    0,
  );
  expect((await run(["faults", "add", "--request", "Fetch", "--delay", "1s", ...at])).code).toBe(0);
  expect((await run(["status", ...at])).stdout).toContain("Fetch: delay by 1 s");
  const viewer = { env: { VITRINE_USERNAME: "vera", VITRINE_PASSWORD: PASSWORD } };
  expect((await run(["status", ...at], "", viewer)).stdout).toMatch(/^1 active fault rule.*\n +1 not listed/m);
  expect(await run(["faults", "clear", ...at], "", viewer)).toMatchObject(failure(1, "ALTER"));
});
