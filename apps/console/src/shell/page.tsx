import type { ReactNode } from "react";
import { useEffect } from "react";
import { classNames } from "../ui/class-names.ts";
import { useClusterLabel } from "./cluster-label.ts";

interface PageProps {
  title: ReactNode;
  /** Needed only if `title` is not plain text. */
  documentTitle?: string;
  meta?: ReactNode;
  /** On a wide screen, `meta` stands between the title and the actions instead of below them. */
  isMetaInline?: boolean;
  actions?: ReactNode;
  children: ReactNode;
}

/** A page with its header: title, summary and actions. Sets the document's title. */
export function Page({
  title,
  documentTitle = typeof title === "string" ? title : "",
  meta,
  isMetaInline = false,
  actions,
  children,
}: PageProps) {
  const { name } = useClusterLabel();
  useEffect(() => {
    document.title = [documentTitle, ...(name === null ? [] : [name]), "Vitrine"].join(" \u00b7 ");
  }, [documentTitle, name]);
  return (
    <div className="flex flex-col gap-4">
      <header className="flex flex-wrap items-center gap-x-4 gap-y-1">
        <h1 className="min-w-0 truncate text-lg leading-7 font-semibold tracking-tight" data-testid="page-title">
          {title}
        </h1>
        {actions !== undefined && (
          <div
            className={classNames(
              "ml-auto flex flex-wrap items-center gap-2",
              isMetaInline && "min-[87.5rem]:order-last",
            )}
          >
            {actions}
          </div>
        )}
        {meta !== undefined && (
          <div
            className={classNames(
              "w-full min-w-0 text-sm text-ink-2 empty:hidden",
              isMetaInline && "min-[87.5rem]:flex-1",
            )}
          >
            {meta}
          </div>
        )}
      </header>
      {children}
    </div>
  );
}
