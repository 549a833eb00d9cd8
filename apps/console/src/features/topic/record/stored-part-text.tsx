/** The key and value of a dead letter, read with the serdes of its source topic. */
import { splitWindow } from "@vitrine/api";
import { useMemo } from "react";
import { type PartText, partText, storedBytes, visibleText, windowText } from "../../../format/stored-part.ts";
import { usePreference } from "../../../prefs/preferences.ts";
import { useSerdes } from "../../../rest/use-serdes.ts";

const PREVIEW_CHARACTERS = 300;

export function useValueText(topic: string, base64: string): PartText {
  const { value } = useSerdes(topic);
  return useMemo(() => partText(storedBytes(base64, true), value), [base64, value]);
}

export function ValuePreview({ topic, base64 }: { topic: string; base64: string }) {
  const value = useValueText(topic, base64);
  const text = visibleText(value.text.slice(0, PREVIEW_CHARACTERS));
  return (
    <span className="mono" title={text}>
      {value.encoding === "base64" && "(base64) "}
      {text}
    </span>
  );
}

export function KeyText({ topic, bytes }: { topic: string; bytes: Uint8Array }) {
  const serdes = useSerdes(topic);
  const zone = usePreference("zone");
  const windowed = splitWindow(bytes, serdes.window);
  const { text, encoding } = partText(windowed?.key ?? bytes, serdes.key);
  const window = windowed === null ? "" : ` @ ${windowText(windowed.window, zone)}`;
  return `${visibleText(text)}${encoding === "base64" ? " (base64)" : ""}${window}`;
}
