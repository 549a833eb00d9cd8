import { useMutation, useQueryClient } from "@tanstack/react-query";
import { ProblemError } from "@vitrine/live-client";
import { toast } from "sonner";
import { explain } from "./problem-error.ts";

/** A dialog's mutation: shows the result in a toast, refetches the queries under `refresh` and calls `onDone`. */
export function useDialogMutation<T>({
  refresh,
  request,
  forced,
  done,
  onDone,
  showsErrorInline = false,
}: {
  refresh?: readonly unknown[];
  request: () => Promise<T>;
  /** Offered if the safety check rejects `request`. */
  forced?: () => Promise<T>;
  done: (result: T) => string;
  onDone: (result: T) => void;
  /** The form shows the error next to its field, so there is no toast that could cover its buttons. */
  showsErrorInline?: boolean;
}) {
  const queries = useQueryClient();
  const mutation = useMutation<T, Error, "force" | void>({
    mutationFn: (mode) => (mode === "force" && forced ? forced() : request()),
    onSuccess: (result) => {
      toast.success(done(result));
      if (refresh !== undefined) void queries.invalidateQueries({ queryKey: refresh });
      onDone(result);
    },
    onError: (error) => {
      if (showsErrorInline) return;
      const { title, text } = explain(error);
      const isUnsafe = forced && error instanceof ProblemError && error.problem.type.endsWith("unsafe-reassignment");
      const action = { label: "Force", onClick: (): void => mutation.mutate("force") };
      toast.error(title, { description: text, ...(isUnsafe && { action, duration: 30_000, closeButton: true }) });
    },
  });
  return mutation;
}
