/** A connector that repeats its secret wherever it can. */
export default {
  type: "source",
  name: "Leaking",
  version: "1",
  doc: "Fails, with its secret in the error.",
  config: {
    url: { type: "string", doc: "The destination." },
    pin: { type: "password", doc: "The secret.", check: (value) => (value.startsWith("bad") ? "is invalid" : null) },
    note: { type: "string", doc: "Any text.", default: "" },
  },
  plan: ({ pin }) => [{ copy: `with ${pin}` }],
  task: (config) => ({
    start({ log }) {
      log("error", `connecting with ${config.pin}`);
      throw new Error(`the server rejected ${config.pin}`);
    },
    poll: () => [],
  }),
};
