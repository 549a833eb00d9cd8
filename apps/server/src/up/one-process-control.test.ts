/** FO6. The model is two tables: what each action does to the state, and the outage of each state. */
import type { Fault } from "@vitrine/api";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { NodeSpec } from "../layout/layout.ts";
import { oneProcessControl } from "./one-process-control.ts";

const NEXT_STATE: Record<string, Record<string, string>> = {
  running: { stop: "exited", kill: "exited", restart: "running", freeze: "frozen" },
  frozen: { unfreeze: "running", kill: "exited", restart: "running" },
  exited: { restart: "running" },
};
const OUTAGES: Record<string, string[]> = { running: [], frozen: ["hang"], exited: ["refuse"] };

test("actions run in order, and each state has exactly its own outage", async () => {
  const verbs = fc.constantFrom("stop", "kill", "restart", "freeze", "unfreeze", "isolate" as const);
  await fc.assert(
    fc.asyncProperty(fc.array(verbs, { minLength: 1, maxLength: 8 }), async (actions) => {
      const control = oneProcessControl({ kind: "broker", id: 7, roles: ["broker"] } as unknown as NodeSpec);
      const rules = new Map<number, Fault>();
      let lastId = 0;
      control.useFaultRules!({
        add: async (rule) => rules.set(++lastId, { id: lastId, state: "active", rule } as Fault).get(lastId)!,
        remove: async (id) => rules.delete(id),
        list: () => [...rules.values()],
      });
      let state = "running";
      const expected = actions.map((verb) => {
        const next = NEXT_STATE[state]![verb];
        state = next ?? state;
        if (next === undefined) return { ok: false, reason: verb === "isolate" ? "unsupported" : "conflict" };
        const exit = state === "exited" ? { reason: verb === "kill" ? "killed" : "asked" } : null;
        return { ok: true, reply: { verb, process: { id: 7, state, exit } } };
      });
      expect(await Promise.all(actions.map((verb) => control.run({ verb, kind: "broker", id: 7 })))).toMatchObject(
        expected,
      );
      expect(Array.from(rules.values(), ({ rule }) => rule.outage)).toEqual(OUTAGES[state]);
    }),
    { numRuns: 50 },
  );
});
