import { ClipboardPaste } from "lucide-react";
import { Button } from "../../ui/button.tsx";
import { TextareaField } from "../../ui/field.tsx";
import { parsePastedConfig } from "./pasted-config.ts";

/** Fills the connector form from JSON. `text` is null while the field is closed. */
export function PasteConfig({
  text,
  onText,
  onApply,
}: {
  text: string | null;
  onText: (text: string | null) => void;
  onApply: (settings: ReadonlyMap<string, string>) => void;
}) {
  if (text === null)
    return (
      <Button
        size="small"
        className="self-start"
        icon={<ClipboardPaste aria-hidden size={13} />}
        onClick={() => onText("")}
        data-testid="connector-paste"
      >
        Paste JSON
      </Button>
    );
  const parsed = parsePastedConfig(text);
  const error = "error" in parsed ? parsed.error : null;
  return (
    <div className="flex flex-col gap-2">
      <TextareaField
        label="Configuration as JSON"
        help="Replaces all settings in the form"
        error={text === "" ? null : error}
        autoFocus
        rows={8}
        placeholder='{"name": "…", "config": {"connector.class": "…"}}'
        value={text}
        onValue={onText}
        data-testid="connector-json"
      />
      <div className="flex gap-2">
        <Button
          size="small"
          disabledReason={text === "" ? "Paste a configuration." : error}
          onClick={() => "error" in parsed || onApply(parsed)}
          data-testid="connector-json-apply"
        >
          Apply
        </Button>
        <Button size="small" tone="ghost" onClick={() => onText(null)}>
          Discard
        </Button>
      </div>
    </div>
  );
}
