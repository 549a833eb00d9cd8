import { explain } from "../rest/problem-error.ts";
import { Notice } from "./notice.tsx";

export function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "nearest" });
}

/** The error of a dialog's request. It scrolls into view, because the form may be taller than the window. */
export function FormError({ error, showsTitle = false }: { error: unknown; showsTitle?: boolean }) {
  if (error === null) return null;
  const { title, text } = explain(error);
  return (
    <div ref={reveal}>
      <Notice tone="bad" testId="form-error">
        {showsTitle && `${title}: `}
        {text}
      </Notice>
    </div>
  );
}
