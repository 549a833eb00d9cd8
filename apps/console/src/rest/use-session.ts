import { useQuery } from "@tanstack/react-query";
import { http } from "./http.ts";

/** Whether this browser may control processes; true until the gateway reports otherwise. */
export function useMayControl(): boolean {
  const session = useQuery({
    queryKey: ["session"],
    queryFn: async ({ signal }) =>
      JSON.parse(await http.text("GET", "/session", { accept: "application/json", signal })) as { control: boolean },
    // Sessions end with the gateway's process.
    refetchInterval: 30_000,
  });
  return session.data?.control ?? true;
}
