import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { checkRequiredSettings, securityNamesIn, storeRequiredSettings } from "./required-settings.ts";
import { securityFiles } from "./security-files.ts";

type Settings = Record<string, string>;

const SETTINGS: Settings = {
  "vitrine.oidc.issuer.url": "https://login.example.org",
  "vitrine.oidc.client.secret": "hunter2",
  "vitrine.oidc.allowed.groups": "staff",
  "sasl.oauthbearer.expected.audience": "kafka",
  "authorizer.class.name": "StandardAuthorizer",
  "vitrine.http.authentication.enable": "true",
  "vitrine.admin.resources": "TOPIC:audit",
  "listener.name.mutual.ssl.client.auth": "required",
  "connections.max.reauth.ms": "60000",
};

const namesIn = (settings: Settings, worker: Settings = {}) =>
  securityNamesIn(new Map(Object.entries(settings)), new Map(Object.entries(worker)));

function afterStart(settings: Settings, worker: Settings = {}) {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-required-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  const store = (names: readonly string[]) => storeRequiredSettings(dataDir, names, (text) => expect.fail(text));
  store(namesIn(settings, worker));
  const errorWith = (next: Settings, env: NodeJS.ProcessEnv = {}) => {
    const result = checkRequiredSettings(dataDir, namesIn(next), env);
    return result.ok ? null : result.message;
  };
  return { file: securityFiles(dataDir).requiredSettings, store, errorWith };
}

test.each(Object.keys(SETTINGS))("a restart without %s fails until the removal is confirmed", (name) => {
  const { errorWith } = afterStart(SETTINGS);
  const { [name]: _lost, ...rest } = SETTINGS;
  for (const next of [rest, { ...rest, [name]: " " }]) {
    expect(errorWith(next)).toContain(`empty: VITRINE_SET_${name.replaceAll(".", "_").toUpperCase()}. `);
    expect(errorWith(next, { VITRINE_REMOVE_SETTINGS: "super.users" })).toContain(`VITRINE_REMOVE_SETTINGS=${name}.`);
    expect(errorWith(next, { VITRINE_REMOVE_SETTINGS: `super.users, ${name}` })).toBeNull();
  }
});

test("values are not stored and may change, and other settings may come and go", () => {
  const { file, store, errorWith } = afterStart({
    ...SETTINGS,
    "num.partitions": "3",
    "vitrine.http.path.prefix": "/k",
  });
  expect(readFileSync(file, "utf8")).not.toContain("hunter2");
  expect(errorWith({ ...SETTINGS, "vitrine.oidc.client.secret": "new", "super.users": "User:ops" })).toBeNull();
  store([]);
  expect(errorWith({})).toBeNull();
});

test("Connect's own topic names are required, because they are reserved only while they are set", () => {
  const { errorWith } = afterStart({}, { "config.storage.topic": "configs", "plugin.path": "plugins" });
  expect(errorWith({})).toContain("empty: config.storage.topic in --connect-config. ");
});

test.each(["{", "{}", "[1]"])("the damaged file %s stops the start", (text) => {
  const { file, errorWith } = afterStart(SETTINGS);
  writeFileSync(file, text);
  expect(errorWith(SETTINGS)).toContain(`Cannot read ${file}`);
});
