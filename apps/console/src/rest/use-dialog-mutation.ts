import { useMutation, useQueryClient } from "@tanstack/react-query";
import { toast } from "sonner";
import { explain } from "./problem-error.ts";

/** A dialog's mutation: shows the result in a toast, refetches the queries under `refresh` and calls `onDone`. */
export function useDialogMutation<T>({
  refresh,
  request,
  done,
  onDone,
  showsErrorInline = false,
}: {
  refresh?: readonly unknown[];
  request: () => Promise<T>;
  done: (result: T) => string;
  onDone: (result: T) => void;
  /** The form shows the error next to its field, so there is no toast that could cover its buttons. */
  showsErrorInline?: boolean;
}) {
  const queries = useQueryClient();
  return useMutation({
    mutationFn: request,
    onSuccess: (result) => {
      toast.success(done(result));
      if (refresh !== undefined) void queries.invalidateQueries({ queryKey: refresh });
      onDone(result);
    },
    onError: (error) => {
      if (showsErrorInline) return;
      const { title, text } = explain(error);
      toast.error(title, { description: text });
    },
  });
}
