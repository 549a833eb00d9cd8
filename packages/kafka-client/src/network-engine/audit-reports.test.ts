import { errorCode } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ACTION_TAG, tagJson } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { AuditReports } from "./audit-reports.ts";

test("HS8 entries are retried in order, and each unconfirmed one is counted and logged", async () => {
  const errors = [["NOT_CONTROLLER"], [], ["CLUSTER_AUTHORIZATION_FAILED"]] as const;
  const sent: unknown[] = [];
  const warnings: string[] = [];
  const call = async (_apiKey: number, body: object) => {
    const responses = errors[sent.push(tagJson(body, ACTION_TAG)) - 1]!.map((name) => ({ errorCode: errorCode(name) }));
    return { ok: true, servedBy: 1, body: { responses } };
  };
  const reports = new AuditReports({ call } as Pick<Engine, "call">, (_level, message) => void warnings.push(message));
  const actor = { principal: "User:dana", via: "http", address: null, software: null } as const;
  reports.add(actor, "alter-sql", []);
  reports.add(actor, "alter-schemas", []);
  await expect
    .poll(() => warnings, { timeout: 20_000 })
    .toEqual([expect.stringMatching(/1 so far.*User:dana.*alter-schemas/)]);
  expect(sent).toMatchObject([{ action: "alter-sql" }, { action: "alter-sql" }, { action: "alter-schemas" }]);
  for (let count = 0; count < 1_001; count++) reports.add({ ...actor, software: `${count}` }, "alter-sql", []);
  const merged = { of: "type", name: "MERGED", field: "state", before: null, after: "created" };
  reports.add({ ...actor, software: "999" }, "alter-sql", [merged]);
  expect(warnings.at(-1)).toMatch(/2 so far.*already waiting/);
  reports.close();
  expect(warnings.at(-1)).toMatch(/1002 so far.*stopping.*MERGED/);
});
