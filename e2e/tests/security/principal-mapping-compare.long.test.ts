/** Certificate names and `ssl.principal.mapping.rules`, compared with Java's X500Principal and Kafka's mapper. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parsePrincipalMapping } from "@vitrine/security";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { distinguishedName } from "../../../packages/security/src/certificates/distinguished-name.ts";
import { javaProgram } from "../../references/clients/available.ts";
import { SHORT_LIVED_JVM_FLAGS } from "../../fixtures/kafka/kafka-jars.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { runCommand } from "../../tools/run-command.ts";

const RULES = [
  "DEFAULT",
  "RULE:^CN=(.*?),OU=(.*?)$/$1@$2/L, RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U ,DEFAULT",
  "RULE:^CN=([^,]*)(,.*)?$/$1/",
  String.raw`RULE:(?i)^.*cn=((\\,|[^,])*).*$/user\/$1\$/`,
  "RULE:(.*)/x$1/",
  "RULE:CN=(.*?)/<$1>/,RULE:(O)=(.+)/$21$3$0/",
  "RULE:^.*O=(?<org>[^,+]+).*$/${org}/L,RULE:.*//",
];
/** CN, O, OU, C, L, ST, STREET, DC, UID, and e-mail address and serial number, which have no keyword. */
const OIDS =
  "550403 55040a 55040b 550406 550407 550408 550409 0992268993f22c640119 0992268993f22c640101 2a864886f70d010901 550405".split(
    " ",
  );

function der(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const length = content.length < 0x80 ? [content.length] : [0x82, content.length >> 8, content.length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...length]), content]);
}

const textOf = (characters: string[]) => fc.string({ unit: fc.constantFrom(...characters), maxLength: 6 });
const ASCII = 'aabB1.  ,=+<>#;"\\/$\0\r\n'.split("");
const value = fc.oneof(
  { weight: 4, arbitrary: textOf([...ASCII, "é", "名", "😀"]).map((text) => der(0x0c, Buffer.from(text))) },
  fc.tuple(fc.constantFrom(0x13, 0x14, 0x16, 0x1b), textOf(ASCII)).map(([tag, text]) => der(tag, Buffer.from(text))),
  textOf([...ASCII, "é", "Ã", "©"]).map((text) => der(0x14, Buffer.from(text, "latin1"))),
  textOf([...ASCII, "é", "名"]).map((text) => der(0x1e, Buffer.from(text, "utf16le").swap16())),
  fc.constantFrom(der(0x04, Buffer.from("ab")), der(0x1c, Buffer.from([0, 0, 0, 0x61]))),
);
const attribute = fc
  .tuple(fc.oneof(fc.constantFrom(...OIDS.slice(0, 3)), fc.constantFrom(...OIDS)), value)
  .map(([oid, encoded]) => der(0x30, der(0x06, Buffer.from(oid, "hex")), encoded));
const relativeName = fc
  .array(attribute, { minLength: 1, maxLength: 2 })
  .map((set) => der(0x31, ...set.toSorted((a, b) => a.compare(b))));
const anyName = fc.array(relativeName, { maxLength: 4 }).map((names) => der(0x30, ...names));

describeWith(javaProgram("MapPrincipals.java"), "principals, compared with Apache Kafka", ({ classPath }) => {
  test("SA30 SA31 messy names map to the same users", async () => {
    const cases = (await fc.sample(anyName, { numRuns: 1_000 })).flatMap((name) =>
      RULES.map((rules) => ({ name, rules })),
    );
    const dir = mkdtempSync(join(tmpdir(), "vitrine-principals-"));
    onTestFinished(() => rmSync(dir, { recursive: true }));
    const lines = cases.map(({ name, rules }) => `${name.toString("hex")} ${Buffer.from(rules).toString("hex")}`);
    writeFileSync(join(dir, "cases"), lines.join("\n"));
    const args = [...SHORT_LIVED_JVM_FLAGS, "-cp", classPath, "MapPrincipals", join(dir, "cases")];
    const { output } = await runCommand("java", args, { timeoutMs: 120_000 });
    const kafka = [...output.matchAll(/^= (.*)$/gm)].map(([, hex]) =>
      hex === "-" ? null : Buffer.from(hex!, "hex").toString(),
    );
    expect(kafka.length, output.slice(-2_000)).toBe(cases.length);
    const results = cases.map(({ name, rules }, index) => {
      const parsed = parsePrincipalMapping(rules);
      const subject = distinguishedName(name);
      return { subject, rules, vitrine: parsed.ok ? parsed.mapping(subject) : parsed.message, kafka: kafka[index] };
    });
    expect(results.filter((result) => result.vitrine !== result.kafka).slice(0, 8)).toEqual([]);
    for (const rules of RULES)
      expect(
        results.some((result) => result.rules === rules && result.kafka),
        rules,
      ).toBe(true);
  });
});
