import { parseSettings } from "@vitrine/connect";
import { expect, test } from "vitest";
import { documentedConfigurations, ownSettings } from "../test/documented.ts";
import connectors from "./index.ts";

test("IO4 every setting is documented, and its default is valid", () => {
  for (const { name, config } of connectors) {
    const given = new Map(
      Object.entries(config).flatMap(([setting, def]) => {
        expect(def.doc, `${name} ${setting}`).toMatch(/^\S.*\.$/);
        const { default: value } = def;
        return value === undefined || value === null ? [] : [[setting, String(value)] as const];
      }),
    );
    const required = Object.keys(config).filter((setting) => config[setting]!.default === undefined);
    expect([...parseSettings(config, given).errors.keys()], name).toEqual(required);
  }
});

test("no two connectors share a name", () => {
  const names = connectors.flatMap(({ name, aliases = [] }) => [name, ...aliases]);
  expect(names).toEqual([...new Set(names)]);
});

test("the manual has a valid configuration for each connector", async () => {
  const configurations = documentedConfigurations();
  expect(new Set(configurations.map((configuration) => configuration["connector.class"]))).toEqual(
    new Set(connectors.map(({ name }) => name)),
  );
  for (const configuration of configurations) {
    const connector = connectors.find(({ name }) => name === configuration["connector.class"])!;
    const own = new Map(Object.entries(ownSettings(configuration)));
    expect([...own.keys()].filter((setting) => !(setting in connector.config))).toEqual([]);
    const { config, errors } = parseSettings(connector.config, own);
    expect([...errors.values()]).toEqual([]);
    expect((await connector.validate?.(config)) ?? []).toEqual([]);
  }
});
