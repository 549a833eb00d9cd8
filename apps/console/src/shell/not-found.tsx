import { Link } from "@tanstack/react-router";
import { MapPinOff } from "lucide-react";
import { EmptyState } from "../ui/empty-state.tsx";

/** A route that does not exist. */
export function NotFound() {
  return (
    <EmptyState
      icon={MapPinOff}
      title="Page not found"
      testId="not-found"
      action={
        <Link to="/" className="link text-sm font-medium">
          Go to the overview
        </Link>
      }
    >
      Check the address. Console pages such as Topics, Consumer groups and Brokers are under{" "}
      <code className="mono">/c/:cluster</code>.
    </EmptyState>
  );
}
