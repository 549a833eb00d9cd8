import { connection } from "next/server";
import { client } from "./client.js";
import { Tills } from "./tills.jsx";

export default async function Page() {
  // Renders for each request, so that `next build` needs no cluster.
  await connection();
  const [state, history] = await Promise.all([
    client.latest("tills"),
    client.history("tills", { limit: 10, allowMissing: true }),
  ]);
  return <Tills state={state} history={history} />;
}
