import { ownValue } from "@vitrine/core";
import { useState } from "react";
import { Notice } from "./notice.tsx";

type Settings = Readonly<Record<string, string>>;

export function changedSettings(before: Settings, after: Settings): string[] {
  const [old, now] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  return [...new Set([...old.keys(), ...now.keys()])].filter((name) => old.get(name) !== now.get(name));
}

/** Lists what others have changed since a form was opened, because an edited field no longer shows its stored value. */
export function ChangedMeanwhile({ settings, hides }: { settings: Settings; hides?: (name: string) => boolean }) {
  const [opened] = useState(settings);
  const changes = changedSettings(opened, settings).map((name) => {
    if (!Object.hasOwn(settings, name)) return `${name} was removed`;
    return hides?.(name) ? `${name} has a new value` : `${name} is now ${ownValue(settings, name)}`;
  });
  if (changes.length === 0) return null;
  return (
    <Notice tone="warn" testId="changed-meanwhile">
      Changed since you opened this form: {changes.join("; ")}.
    </Notice>
  );
}
