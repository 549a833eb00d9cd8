import { useQuery } from "@tanstack/react-query";
import { DEFAULT_SERDES, type TopicSerdes, type SerdeParameters, serdesOf } from "@vitrine/api";
import { onTopic } from "../access/permission.ts";
import { useDenial } from "../access/use-access.ts";
import { useChosenSerdes } from "../prefs/chosen-serdes.ts";
import { useClusterId } from "../shell/cluster-id.ts";
import { http } from "./http.ts";

/** The user's choice, or else SQL's declaration, or else `DEFAULT_SERDES` itself. The result has a stable identity. */
export function useSerdes(topic: string): TopicSerdes {
  const chosen = useChosenSerdes(useClusterId(), topic);
  const { data } = useQuery({
    queryKey: ["serdes", topic],
    queryFn: async ({ signal }) =>
      serdesOf(await http.json<SerdeParameters>("GET", `/topics/${encodeURIComponent(topic)}/serdes`, { signal })),
    enabled: useDenial(onTopic("READ", topic)) === null,
  });
  const isDeclared = data !== undefined && (data.key !== "auto" || data.window !== "none" || data.value !== "auto");
  return chosen ?? (isDeclared ? data : DEFAULT_SERDES);
}
