/** Imported first: on Node 20, the library would otherwise fail later with an unrelated error. */
const NODE_MAJOR_MIN = 22;

if (Number.parseInt(process.versions.node, 10) < NODE_MAJOR_MIN)
  throw new Error(`vitrine/streams needs Node ${NODE_MAJOR_MIN} or newer; this is Node ${process.versions.node}`);
