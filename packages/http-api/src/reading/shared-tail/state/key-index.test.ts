import * as fc from "fast-check";
import { expect, test } from "vitest";
import { logRecord } from "../../../../test/log-records.ts";
import { isSelected, KeyIndex, type KeySet, selectKeys } from "./key-index.ts";

const KEYS = ["", "a", "é", "aa", "aé", "éa"];
const anyKey = fc.constantFrom(...KEYS);
const anySet = fc.record({ keys: fc.subarray(KEYS), prefixes: fc.subarray(KEYS, { maxLength: 2 }) });
const matchesOf = ({ keys, prefixes }: KeySet, key: string) => [
  ...keys.filter((one) => one === key),
  ...prefixes.filter((one) => key.startsWith(one)),
];

test("a record is selected if the token's limit and each part of the filter allow its key", async () => {
  const anyFilter = fc.record({ key: anyKey, key_prefix: anyKey }, { requiredKeys: [] });
  const property = fc.property(fc.option(anySet, { nil: undefined }), anyFilter, (limit, filter) => {
    const set = selectKeys(limit, filter);
    const wanted = KEYS.filter((key) => key === (filter.key ?? key) && key.startsWith(filter.key_prefix ?? ""));
    const allowed = wanted.filter((key) => limit === undefined || matchesOf(limit, key).length > 0);
    expect(KEYS.filter((key) => isSelected(set, logRecord({ key })))).toEqual(allowed);
    expect(isSelected(set, logRecord())).toBe(limit === undefined && Object.keys(filter).length === 0);
  });
  await fc.assert(property, { numRuns: 300 });
});

test("the index visits each remaining reader once for each of its matches (TL9)", async () => {
  await fc.assert(
    fc.property(fc.array(anySet, { maxLength: 5 }), fc.nat(3), (sets, deleted) => {
      const index = new KeyIndex<number>();
      for (const [reader, set] of sets.entries()) index.add(set, reader);
      // A token may list a key or a prefix twice.
      for (const [reader, { keys, prefixes }] of sets.slice(0, deleted).entries())
        index.delete({ keys: [...keys, ...keys], prefixes: [...prefixes, ...prefixes] }, reader);
      for (const key of KEYS) {
        const visits = sets.map(() => 0);
        index.visit(key, (reader) => visits[reader]!++);
        expect(visits).toEqual(sets.map((set, reader) => (reader < deleted ? 0 : matchesOf(set, key).length)));
      }
    }),
  );
});
