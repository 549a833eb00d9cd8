import { connect } from "vitrine/browser";

// The server and the page both load this module. The client connects when it is first used.
export const client = connect(process.env.NEXT_PUBLIC_VITRINE_URL ?? "http://127.0.0.1:8080");
