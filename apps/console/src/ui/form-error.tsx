import { explain } from "../rest/problem-error.ts";
import { Notice } from "./notice.tsx";

export function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "nearest" });
}

interface FormErrorProps {
  error: unknown;
  showsTitle?: boolean;
  /** What failed, if that is not the dialog's own request. */
  lead?: string;
}

/** The error of a dialog's request. It scrolls into view, because the form may be taller than the window. */
export function FormError({ error, showsTitle = false, lead }: FormErrorProps) {
  if (error === null) return null;
  const { title, text } = explain(error);
  return (
    <div ref={reveal}>
      <Notice tone="bad" testId="form-error">
        {lead !== undefined && `${lead}: `}
        {showsTitle && `${title}: `}
        {text}
      </Notice>
    </div>
  );
}
