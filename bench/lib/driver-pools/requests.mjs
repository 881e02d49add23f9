// Runs the requests of bench/incidents on node-postgres. bench/lib/traffic.py describes the protocol.
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import pg from "pg";

const [max, timeout] = process.argv.slice(3).map(Number);
const pools = new Map();

function poolOf(database) {
  const limits = { max, query_timeout: timeout * 1000, connectionTimeoutMillis: timeout * 1000 };
  // Without listeners, a closed connection would crash the process.
  const quiet = emitter => emitter.on("error", () => {});
  if (!pools.has(database)) pools.set(database, quiet(new pg.Pool({ database, ...limits })).on("connect", quiet));
  return pools.get(database);
}

// Like pool.query, this closes the connection after any error.
async function run(steps) {
  const client = await poolOf(steps[0].startsWith("\\connect ") ? steps.shift().slice(9) : undefined).connect();
  const disconnects = steps.at(-1) === "\\disconnect" && Boolean(steps.pop());
  try {
    for (const step of steps) await (step.startsWith("\\sleep ") ? setTimeout(1000 * step.slice(7)) : client.query(step));
  } catch (error) {
    client.release(error);
    throw error;
  }
  client.release(disconnects);
}

console.log("ready");
for await (const line of createInterface({ input: process.stdin })) {
  const [number, ...steps] = line.split("\t");
  run(steps).then(() => "ok", error => error.message.replaceAll("\n", " ")).then(outcome => console.log(`${number}\t${outcome}`));
}
process.exit();
