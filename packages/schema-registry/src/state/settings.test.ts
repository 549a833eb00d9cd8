/** Settings, modes and ids of several subjects in several contexts. The model is one map from a scope to its value. */
import { expect, test } from "vitest";
import { seededDraws } from "../../../connect/test/uneven-logs.ts";
import { MemoryRegistry } from "../../test/memory-registry.ts";
import { Registry } from "./registry.ts";
import { RetiredIds } from "./retired-ids.ts";

const SUBJECTS = ["a", "b", ":.eu:a", ":.eu:b", ":.us:a"];
/** "" is the whole registry. */
const SCOPES = ["", ":.eu:", ":.us:", ...SUBJECTS];
const register = async (registry: MemoryRegistry, subject: string, type: string) =>
  (await registry.call("POST", `/subjects/${subject}/versions`, { schema: `"${type}"` }))[1];
const isWithin = (subject: string, scope: string) =>
  scope === "" || scope.endsWith(":") ? subject.startsWith(scope) : subject === scope;

test("SR8 SR9 each change affects its own scope, and a recursive deletion the subjects in it", async () => {
  const draws = seededDraws(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const registry = new MemoryRegistry();
  for (const subject of SUBJECTS) await register(registry, subject, "int");
  const [modes, settings] = [new Map<string, string>(), new Map<string, object>()];
  for (let step = 0; step < 30; step++) {
    const scope = draws.pick(SCOPES);
    if (step % 3 < 2) {
      const mode = draws.pick(["READWRITE", "READONLY", "IMPORT"]);
      if (mode === "IMPORT") expect((await registry.call("PUT", `/mode/${scope}`, { mode }))[0]).toBe(422);
      expect(await registry.call("PUT", `/mode/${scope}?force=true`, { mode })).toEqual([200, { mode }]);
      modes.set(scope, mode);
      const change = draws.pick([{ normalize: step % 2 === 0 }, { compatibilityGroup: `group-${step}` }]);
      expect(await registry.call("PUT", `/config/${scope}`, change)).toEqual([200, change]);
      settings.set(scope, { ...settings.get(scope), ...change });
    } else {
      const mode = modes.get(scope) ?? "READWRITE";
      expect(await registry.call("DELETE", `/mode/${scope}?recursive=true`)).toEqual([200, { mode }]);
      for (const other of [scope, ...SUBJECTS.filter((subject) => isWithin(subject, scope))]) modes.delete(other);
      const [status, before] = await registry.call("DELETE", `/config/${scope}`);
      if (settings.has(scope)) expect(before).toEqual(settings.get(scope));
      else expect(status).toBe(scope === "" ? 200 : 404);
      settings.delete(scope);
    }
    registry.reload(step % 2 === 0);
    const { state } = registry.known;
    expect(SCOPES.map((one) => [state.mode(one || null), state.settings(one || null)])).toEqual(
      SCOPES.map((one) => [modes.get(one), settings.get(one)]),
    );
  }
});

test("SR4 after the topic was deleted, only the same schema gets a former id of its context", async () => {
  const registry = new MemoryRegistry();
  const retiredIds = new RetiredIds();
  const deleteTopic = () => {
    retiredIds.addAll(registry.known);
    registry.known = new Registry(retiredIds);
  };
  const idsOf = async (context: string, ...types: string[]) => {
    const ids = [];
    for (const type of types) ids.push(((await register(registry, context + type, type)) as { id: number }).id);
    return ids;
  };
  expect([await idsOf("", "int", "long", "string"), await idsOf(":.eu:", "string", "int")]).toEqual([
    [1, 2, 3],
    [1, 2],
  ]);
  deleteTopic();
  expect([await idsOf("", "long", "bytes", "int"), await idsOf(":.eu:", "long", "int")]).toEqual([
    [2, 4, 1],
    [3, 2],
  ]);
  deleteTopic();
  await registry.call("PUT", "/mode/imported", { mode: "IMPORT" });
  await registry.call("POST", "/subjects/imported/versions", { schema: '"float"', id: 2 });
  expect([await idsOf("", "string", "long"), await idsOf(":.us:", "long")]).toEqual([[3, 5], [1]]);
});
