/** The SQL functions that follow Java's date patterns, regular expressions and URLs, compared with the JDK. */
import { execFileSync } from "node:child_process";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { compileExpression } from "../../../packages/sql/src/expressions/compile.ts";
import { formatString, SqlError, ValueError } from "../../../packages/sql/src/language/index.ts";
import { parseExpression } from "../../../packages/sql/src/language/parse.ts";
import { javaProgram } from "../../references/clients/available.ts";
import { pick } from "../../references/comparisons/parquet-values.ts";
import { SHORT_LIVED_JVM_FLAGS } from "../../fixtures/kafka/kafka-jars.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

type Call = readonly [name: string, ...args: (string | number)[]];

/** A failure is NULL in a query. */
function evaluate([name, ...args]: Call): string {
  const sql = `${name}(${args.map((one) => (typeof one === "string" ? formatString(one) : one)).join(", ")})`;
  try {
    return String(compileExpression(parseExpression(sql)).evaluate([]) as string | number | null);
  } catch (error) {
    if (error instanceof ValueError || error instanceof SqlError) return "null";
    throw error;
  }
}

const ZONES = ["UTC", "America/Los_Angeles", "Europe/Berlin", "Asia/Kathmandu", "Australia/Lord_Howe", "-03:30"];
/** Daylight saving changes, turns of the year and a leap day. */
const INSTANTS = [
  "2021-03-14T10:00Z",
  "2021-11-07T09:00Z",
  "2023-10-29T01:00Z",
  "2020-12-27T00:00Z",
  "2022-01-01T00:00Z",
  "2000-02-29T12:00Z",
  "1999-12-31T23:00Z",
];
const COMPLETE_PATTERNS = [
  "yyyy-MM-dd HH:mm:ss.SSS",
  "yyyy-MM-dd'T'HH:mm:ssX",
  "uuuu-MM-dd'T'HH:mm[:ss[.SSSSSS]]XXX",
  "yyyyMMddHHmmss",
  "dd/MMM/yyyy:HH:mm:ss Z",
  "EEE, d MMMM yy h:mm a",
  "M/d/y k:m:s xx",
  "yyyy-DDD KK:mm a VV",
  "yyyy.MM.dd G 'at' HH 'o''clock'",
];
const OTHER_PATTERNS = ["YYYY-ww e", "YY W c EEEE EEEEE MMMMM LLL", "D Q S SS A n", "GGGG ZZZZZ x XXXXX"];

function dateCalls(): Call[] {
  const random = seededRandom(31);
  return Array.from({ length: 1_500 }).flatMap((): Call[] => {
    const ms =
      Date.parse(pick(random, INSTANTS)) + randomBelow(random, pick(random, [7_200_000, 900_000_000])) - 3_600_000;
    const pattern = pick(random, COMPLETE_PATTERNS);
    const text = evaluate(["TIMESTAMPTOSTRING", ms, pattern, pick(random, ZONES)]);
    const damaged = text.split("").with(randomBelow(random, text.length), pick(random, ["", "0", "3", "9", " "]));
    return [
      ["TIMESTAMPTOSTRING", ms, pick(random, [pattern, ...OTHER_PATTERNS]), pick(random, ZONES)],
      ["TIMESTAMPTOSTRING", ms, "z zzzz", pick(random, ["UTC", "America/Los_Angeles"])],
      ["STRINGTOTIMESTAMP", text, pattern, pick(random, ZONES)],
      // Unlike Java, js-joda accepts a fraction with fewer digits than the pattern.
      ["STRINGTOTIMESTAMP", damaged.join("").replace(/\.\d{5}(?=[Z+-])/, "$&0"), pattern, "UTC"],
    ];
  });
}

/** RE2 differs outside ASCII, as the manual says: `(?i)` folds all letters, and `\b` sees none. */
const PATTERNS =
  String.raw`(\w+)@(\w+)\.com ^(\s*)|$ (?i)EX|(a)b* (\p{Lu})\p{L}+ ([\p{Punct}\h]) (?<n>\d{1,3})(\.\d+)? \Q1.5\E() (\d)\b (a|ab)(c|bcd)? ([^a-c\d]+?) (x*) ([`.split(
    " ",
  );
const TEXTS = ["", "abcd", "ada@example.com, Bob@x.com", " Émile 1.5 é", "1234.50+x", "Abb a_b"];
const REPLACEMENTS = ["", "<$0>", "$1$1", "$10", String.raw`\$1\\`];

const URLS = [
  "http://test.com",
  "https://u:p@Example.com:443/a%20b/ü;v=1?x=%26+y&z#f%C3%BC",
  "http://[::1]:8080/?#",
  "http://10.0.0.1:/a/../b",
  "/only/path?q=%FF",
  "//host/path",
  "file:///etc/hosts",
  "http://a b/",
  "http://a/%zz",
  "http://a/#b#c",
  "1a://b",
  "",
];

const CALLS: Readonly<Record<string, () => Call[]>> = {
  "date patterns": dateCalls,
  "regular expressions": () =>
    PATTERNS.flatMap((pattern) =>
      TEXTS.flatMap((text) => [
        ...[0, 1, 2].map((group): Call => ["REGEXP_EXTRACT", pattern, text, group]),
        ...REPLACEMENTS.map((replacement): Call => ["REGEXP_REPLACE", text, pattern, replacement]),
      ]),
    ),
  URLs: () =>
    [...URLS, "a~b*c!'()😀"].flatMap((url) =>
      [
        "ENCODE_PARAM",
        "DECODE_PARAM",
        ...["PROTOCOL", "HOST", "PORT", "PATH", "QUERY", "FRAGMENT"].map((part) => `EXTRACT_${part}`),
      ].map((name): Call => [`URL_${name}`, url]),
    ),
};

describeWith(
  javaProgram("../../references/comparisons/sql/SqlFunctionsReference.java"),
  "SQL functions and the JDK",
  ({ classPath }) => {
    test.each(Object.entries(CALLS))("%s give Java's results", (_, generate) => {
      const calls = generate();
      const input = calls.map((call) => call.join("\t")).join("\n");
      const args = [...SHORT_LIVED_JVM_FLAGS, "-cp", classPath, "SqlFunctionsReference"];
      const results = execFileSync("java", args, { input, encoding: "utf8" }).split("\n").slice(0, -1);
      expect(results).toHaveLength(calls.length);
      expect(results.filter((result) => result !== "null").length).toBeGreaterThan(calls.length / 3);
      const differences = calls.flatMap((call, index) => {
        const ours = evaluate(call);
        return ours === results[index] ? [] : [`${call.join(" | ")}: ours ${ours}, Java's ${results[index]}`];
      });
      expect(differences.slice(0, 25)).toEqual([]);
    });
  },
);
