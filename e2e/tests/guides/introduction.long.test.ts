/** The pages of the introduction that need only a shell print what they show. `package.test.ts` has Getting started. */
import { expect, test } from "vitest";
import { codeBlocks } from "../../fixtures/manual/manual-blocks.ts";
import { withoutIds, withoutNumbers } from "../../fixtures/manual/printed-output.ts";
import { Guide } from "./guide.ts";

const BLOCK_END = "--- end of block ---\n";
/** `vitrine wait` prints these only if the cluster is not yet in sync, so the pages do not show them. */
const WAIT_PROGRESS = /^vitrine: waiting: .*\n/gm;
/** A terminal shows both output streams, and curl draws no progress meter on one. */
const LIKE_A_TERMINAL = 'exec 2>&1\ncurl() { command curl -sS "$@"; }\n';

/** The reader presses Ctrl-C once a live stream has caught up. */
const interrupted = (script: string) =>
  script.replace(/^curl -N .*/m, (command) => `sed '/^data: {}$/q' < <(exec 2>/dev/null; ${command})`);

/**
 * Runs all shell blocks of a page in one shell, and compares each with the output block after it. In a `console` block,
 * the numbers may differ. Returns a function that finds the output of the block that contains some text.
 */
async function follow(page: string): Promise<(text: string) => string> {
  await using guide = await Guide.open(page);
  const blocks = codeBlocks(`${page}.md`);
  const steps = blocks.flatMap(({ language, code }, at) => (language === "sh" ? { code, next: blocks[at + 1] } : []));
  const script = steps.map(({ code }) => `${interrupted(guide.localized(code))}printf %s '${BLOCK_END}'\n`).join("");
  const { stdout } = await guide.project.run(LIKE_A_TERMINAL + script);
  const outputs = stdout.replaceAll(WAIT_PROGRESS, "").split(BLOCK_END);
  for (const [at, { code, next }] of steps.entries()) {
    if (next === undefined || next.language === "sh") continue;
    const comparable = next.language === "console" ? withoutNumbers : withoutIds;
    expect.soft(comparable(outputs[at]!), code).toBe(comparable(next.code));
  }
  return (text) => outputs[steps.findIndex(({ code }) => code.includes(text))]!;
}

test("Concepts", async () => {
  const outputOf = await follow("concepts");
  expect(outputOf("groups describe")).toMatch(/^notices +0 +2 +3 +1 /m);
});

test("The curl tour", async () => {
  const outputOf = await follow("curl");
  expect(JSON.parse(outputOf("-X DELETE"))).toMatchObject({ left: true });
});

test("Break it", async () => {
  const outputOf = await follow("break-it");
  const leaderIn = (output: string) => /^0 +(\d) /m.exec(output)![1];
  expect(leaderIn(outputOf("echo killed"))).not.toBe(leaderIn(outputOf("echo before")));
  const [, seconds] = /^201 after (\S+) s/.exec(outputOf("/freeze"))!;
  expect(Number(seconds)).toBeGreaterThan(1);
  expect(outputOf("timeout=3s")).toMatch(/^50[34]$/m);
  expect(outputOf("vitrine lab")).toMatch(/exactly once/i);
});

test("The console", async () => {
  await follow("console");
});
