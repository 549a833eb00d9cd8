/** Parses the list of librdkafka's tests from the table in its `test.c`. Performs no I/O. */

/** The runner takes tests by number; several tests may share one. */
export interface SuiteTest {
  readonly number: string;
  readonly name: string;
  /** Uses no broker, or librdkafka's mock broker, and so does not test the target. */
  readonly isLocal: boolean;
  readonly isManual: boolean;
  /** The cluster configurations that the test needs, separated by commas. */
  readonly scenario: string;
}

export function suiteTests(testSource: string): readonly SuiteTest[] {
  const table = /struct test tests\[\] = \{([\s\S]*?)\{NULL\}\};/.exec(testSource)?.[1];
  if (table === undefined) throw new Error("test.c has no table of tests as it used to have");
  const withoutComments = table.replaceAll(/\/\*[\s\S]*?\*\//g, "");
  const entries = withoutComments.split(/\b_TEST\(/).slice(1);
  return entries.map((entry) => {
    const match = /^(\d+)(\w*)\s*,([\s\S]*)$/.exec(entry);
    if (!match) throw new Error(`test.c has an entry that cannot be read: ${entry.slice(0, 60)}`);
    const [, number, rest, options] = match as unknown as [string, string, string, string];
    return {
      number,
      name: number + rest,
      isLocal: /\bTEST_F_LOCAL\b/.test(options),
      isManual: /\bTEST_F_MANUAL\b/.test(options),
      scenario: /\.scenario = "([^"]+)"/.exec(options)?.[1] ?? "default",
    };
  });
}

/** One runner invocation: all tests with this number and scenario, or one part of a test. */
export interface SuiteRun {
  readonly number: string;
  readonly scenario: Scenario;
  /** Test names, with the part if any: `0081_admin`, `0081_admin/DeleteTopics`. */
  readonly names: readonly string[];
  readonly part: string | null;
}

export const SCENARIOS = ["default", "patient", "noautocreate"] as const;
/**
 * The supported cluster configurations. `patient` is upstream's `default` with Kafka's default
 * `group.initial.rebalance.delay.ms`; the others have no delay, which saves minutes. Upstream's remaining scenarios,
 * such as `ak23` for Kafka 2.3, need obsolete brokers.
 */
export type Scenario = (typeof SCENARIOS)[number];

/** These tests expect members that join within the initial delay to share one rebalance. */
const NEEDS_REBALANCE_DELAY = new Set([
  "0089_max_poll_interval",
  "0113_cooperative_rebalance",
  "0118_commit_rebalance",
]);

/** Maps a scenario to its name in librdkafka's suite. */
export function upstreamScenario(scenario: Scenario): string {
  return scenario === "patient" ? "default" : scenario;
}

/** Tests with independent parts. They stop at the first failure, so each part is run separately. */
export const IN_PARTS = { "0081": "0081-admin.c" } as const;

/** The parts that such a test runs, in its order: `do_test_CreateTopics(...)` is `CreateTopics`. */
export function partsOf(source: string): readonly string[] {
  const body = /^static void do_test_apis\(([\s\S]*?)^\}/m.exec(source)?.[1];
  if (body === undefined) throw new Error("the source has no list of parts as it used to have");
  const code = body.replaceAll(/\/\*[\s\S]*?\*\//g, "");
  return [...new Set([...code.matchAll(/\bdo_test_(\w+)\(/g)].map((match) => match[1]!))];
}

export interface SuiteSource {
  readonly tests: readonly SuiteTest[];
  /** The parts of each test in IN_PARTS, by test number. */
  readonly parts: ReadonlyMap<string, readonly string[]>;
}

/**
 * Everything that needs a broker, in the order of the suite, grouped by scenario. `only`: numbers or names; empty is
 * all.
 */
export function planRuns(suite: SuiteSource, only: readonly string[]): readonly SuiteRun[] {
  const isWanted = (number: string, name: string) =>
    only.length === 0 || only.includes(number) || only.includes(name) || only.includes(name.split("/")[0]!);
  return SCENARIOS.flatMap((scenario) => {
    const tests = suite.tests.filter(
      (test) =>
        !test.isLocal &&
        !test.isManual &&
        test.scenario.split(",").includes(upstreamScenario(scenario)) &&
        (scenario === "noautocreate" || NEEDS_REBALANCE_DELAY.has(test.name) === (scenario === "patient")),
    );
    return [...new Set(tests.map((test) => test.number))].flatMap((number): SuiteRun[] => {
      const names = tests.filter((test) => test.number === number).map((test) => test.name);
      const parts = suite.parts.get(number);
      const runs = parts
        ? parts.map((part) => ({ number, scenario, names: [`${names[0]!}/${part}`], part }))
        : [{ number, scenario, names: names.filter((name) => isWanted(number, name)), part: null }];
      return runs.filter((run) => run.names.some((name) => isWanted(number, name)));
    });
  });
}
