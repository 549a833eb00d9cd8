/** Groups the settings of a topic or broker: the changed ones, the others that have an effect, and the rest. */
import type { ConfigEntry } from "@vitrine/api";
import { NO_EFFECT_NOTE } from "@vitrine/core";

export type ConfigOwner = "topic" | "broker";
export type ConfigSection = "changed" | "unchanged" | "ignored";
/** `main` has the changed settings and those with an effect. */
export type ConfigScope = "main" | "changed" | "ignored";

/** Kafka's protocol has no field for it, so Vitrine's brokers end the description with a note. */
export function isIgnored({ doc }: ConfigEntry): boolean {
  return doc?.endsWith(NO_EFFECT_NOTE) === true;
}

/** A topic inherits the broker's values, which are not changes to the topic. */
export function isChanged(owner: ConfigOwner, entry: ConfigEntry): boolean {
  return owner === "topic" ? entry.source === "topic" : !entry.default;
}

/** The settings to show, by section. A search in the main scope also finds those without effect. */
export function sectionsOf(
  entries: readonly ConfigEntry[],
  { owner, scope, text }: { readonly owner: ConfigOwner; readonly scope: ConfigScope; readonly text: string },
): Readonly<Record<ConfigSection, readonly ConfigEntry[]>> {
  const wanted = text.trim().toLowerCase();
  const matches = entries.filter((entry) => hasWords(entry, wanted.split(/\s+/)));
  if (scope === "ignored") return { changed: [], unchanged: [], ignored: matches.filter(isIgnored) };
  const changed = matches.filter((entry) => isChanged(owner, entry));
  const others = scope === "main" ? matches.filter((entry) => !isChanged(owner, entry)) : [];
  return {
    changed,
    unchanged: others.filter((entry) => !isIgnored(entry)),
    ignored: wanted === "" ? [] : others.filter(isIgnored),
  };
}

/** "max message" finds message.max.bytes, and "9092" finds the listeners. */
function hasWords({ name, value, doc }: ConfigEntry, words: readonly string[]): boolean {
  const text = `${name} ${value ?? ""} ${doc ?? ""}`.toLowerCase();
  return words.every((word) => text.includes(word));
}
