import { useEffect, useMemo, useState } from "react";
import { bytesOf, type BytesReading, type BytesText, likelyReading, readBytes } from "../../../format/read-bytes.ts";
import { Options } from "../../../ui/options.tsx";
import { ValueText } from "./value-text.tsx";

const readings: readonly (readonly [BytesReading, string])[] = [
  ["hex", "Hex"],
  ["base64", "Base64"],
  ["text", "Text"],
  ["numbers", "Numbers"],
  ["gzip", "gzip"],
  ["messagepack", "MessagePack"],
];

/** Shows a binary value in a selectable format. */
export default function BytesView({ base64, isCut }: { base64: string; isCut: boolean }) {
  const [chosen, choose] = useState<BytesReading | null>(null);
  const [read, setRead] = useState<BytesText | null>(null);
  const bytes = useMemo(() => bytesOf(base64), [base64]);
  const reading = chosen ?? likelyReading(bytes);
  useEffect(() => {
    let isCurrent = true;
    void readBytes(bytes, reading).then((text) => {
      if (isCurrent) setRead(text);
    });
    return () => {
      isCurrent = false;
    };
  }, [bytes, reading]);
  return (
    <>
      <select
        aria-label="Display format"
        value={reading}
        onChange={(event) => choose(event.target.value as BytesReading)}
        className="field mb-2 h-6 w-auto py-0 text-xs"
        data-testid="record-reading"
      >
        <Options of={readings} />
      </select>
      {read !== null && read.text !== "" && <ValueText>{read.text}</ValueText>}
      {read?.fault != null && (
        <p className="mt-1 text-xs text-warn" role="status" data-testid="record-reading-fault">
          {read.fault}
          {isCut && " Only the start of the value is loaded; select Load full value."}
        </p>
      )}
    </>
  );
}
