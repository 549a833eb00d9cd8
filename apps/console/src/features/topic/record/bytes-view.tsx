import { useEffect, useMemo, useState } from "react";
import { bytesOf, type BytesFormat, type BytesText, detectBytesFormat, readBytes } from "../../../format/read-bytes.ts";
import { Select } from "../../../ui/field.tsx";
import { ValueText } from "./value-text.tsx";

const formats: readonly (readonly [BytesFormat, string])[] = [
  ["hex", "Hex"],
  ["base64", "Base64"],
  ["text", "Text"],
  ["numbers", "Numbers"],
  ["gzip", "gzip"],
  ["messagepack", "MessagePack"],
];

interface BytesViewProps {
  base64: string;
  isTruncated: boolean;
  /** Null: the format is detected. */
  chosen: BytesFormat | null;
  choose: (format: BytesFormat) => void;
}

/** Shows a binary value in a selectable format. */
export default function BytesView({ base64, isTruncated, chosen, choose }: BytesViewProps) {
  const [read, setRead] = useState<BytesText | null>(null);
  const bytes = useMemo(() => bytesOf(base64), [base64]);
  const format = chosen ?? detectBytesFormat(bytes);
  useEffect(() => {
    let isCurrent = true;
    void readBytes(bytes, format).then((text) => {
      if (isCurrent) setRead(text);
    });
    return () => {
      isCurrent = false;
    };
  }, [bytes, format]);
  return (
    <>
      <Select
        aria-label="Display format"
        value={format}
        onValue={(value) => choose(value as BytesFormat)}
        className="field mb-2 h-6 w-auto py-0 text-xs"
        data-testid="record-reading"
        options={formats}
      />
      {read !== null && read.text !== "" && <ValueText>{read.text}</ValueText>}
      {read?.error != null && (
        <p className="mt-1 text-xs text-warn" role="status" data-testid="record-reading-fault">
          {read.error}
          {isTruncated && " Only the start of the value is loaded; select Load full value."}
        </p>
      )}
    </>
  );
}
