import { expect, test } from "vitest";
import { parseScramCredentials } from "./start-scripts.ts";

test("--add-scram takes quoted values in any order, and one password for both mechanisms", () => {
  const text = 'SCRAM-SHA-256=[name=app,password=a=b]\nSCRAM-SHA-512=[iterations=8192,password="a=b",name="app"]\n';
  expect(parseScramCredentials(text)).toMatchObject({ ok: true, value: [{ name: "app", password: "a=b" }] });
});

test.each([
  "PLAIN=[name=app,password=hidden]",
  "SCRAM-SHA-256=[name=app,saltedpassword=hidden]",
  "SCRAM-SHA-256=[name=app,password=hidden,rest]",
  "SCRAM-SHA-256=[name=app,password=hidden]\nSCRAM-SHA-512=[name=app,password=other]",
])("--add-scram rejects %j without quoting the password", (text) => {
  expect(parseScramCredentials(text)).toEqual({ ok: false, message: expect.not.stringContaining("hidden") });
});
