import type { ConfigEntry } from "@vitrine/api";
import { expect, test } from "vitest";
import { type ConfigOwner, type ConfigScope, sectionsOf } from "./config-sections.ts";

const entry = (name: string, source: string, doc: string | null): ConfigEntry => ({
  name,
  source,
  doc,
  value: "1",
  default: source === "default",
  read_only: false,
  sensitive: false,
  type: "int",
});

/** The note is spelled out, because brokers of earlier releases send this text. */
const ENTRIES = [
  entry("background.threads", "default", "Threads. Has no effect in Vitrine."),
  entry("cordoned.log.dirs", "default", "Paths have no effect."),
  entry("io.threads", "static", "Threads. Has no effect in Vitrine."),
  entry("plugin.secret", "broker", null),
  entry("retention.ms", "topic", "How long records are kept."),
];

function namesOf(scope: ConfigScope, text = "", owner: ConfigOwner = "broker", entries = ENTRIES) {
  const { changed, unchanged, ignored } = sectionsOf(entries, { owner, scope, text });
  return [changed, unchanged, ignored].map((section) => section.map(({ name }) => name).join(" "));
}

test("a setting without effect is left out, unless it was set", () => {
  expect(namesOf("main")).toEqual(["io.threads plugin.secret retention.ms", "cordoned.log.dirs", ""]);
  expect(namesOf("changed")).toEqual(["io.threads plugin.secret retention.ms", "", ""]);
  expect(namesOf("ignored")).toEqual(["", "", "background.threads io.threads"]);
});

test("a search finds settings without effect, by name or description", () => {
  expect(namesOf("main", " Threads")).toEqual(["io.threads", "", "background.threads"]);
  expect(namesOf("main", "how long")).toEqual(["retention.ms", "", ""]);
  expect(namesOf("changed", "threads")).toEqual(["io.threads", "", ""]);
});

test("a search matches its words in any order, and in values", () => {
  const listeners = { ...entry("listeners", "static", null), value: "CLIENT://:9092" };
  expect(namesOf("main", "ms retention")).toEqual(["retention.ms", "", ""]);
  expect(namesOf("main", "client 9092", "broker", [...ENTRIES, listeners])).toEqual(["listeners", "", ""]);
});

test("a value that a topic inherits is not a change", () => {
  expect(namesOf("main", "", "topic")).toEqual(["retention.ms", "cordoned.log.dirs plugin.secret", ""]);
});

test("every setting of Apache Kafka has an effect", () => {
  const kafka = [entry("background.threads", "default", "The number of threads for background tasks")];
  expect(namesOf("main", "", "broker", kafka)).toEqual(["", "background.threads", ""]);
});
