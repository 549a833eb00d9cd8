// Writes standard input to the topic `answers` as it arrives: `your-model | node answer.mjs ID`.
import { connect } from "vitrine/browser";

const client = connect(process.env.B ?? "http://127.0.0.1:8080");
// The records of one key stay in order.
const write = (value) => client.produce("answers", { key: process.argv[2] ?? "1", value });

await write({ type: "start" });
for await (const text of process.stdin.setEncoding("utf8")) await write({ type: "token", text });
// A topic has no end, so the last record marks the end of the answer.
await write({ type: "end" });
client.close();
