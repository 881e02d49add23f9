// Runs the requests of bench/incidents on Knex. bench/lib/traffic.py describes the protocol.
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

const [max, seconds] = process.argv.slice(3).map(Number);
const timeout = seconds * 1000;
const knex = createRequire(import.meta.url)("knex")({
  client: "pg",
  connection: {},
  pool: { min: 0, max },
  acquireConnectionTimeout: timeout,
  // Knex logs to the standard output, which carries the outcomes.
  log: { warn: () => {} },
});

console.log("ready");
for await (const line of createInterface({ input: process.stdin })) {
  const [number, sql] = line.split("\t");
  knex
    .raw(sql)
    .timeout(timeout, { cancel: true })
    .then(() => "ok", error => error.message.replaceAll("\n", " "))
    .then(outcome => console.log(`${number}\t${outcome}`));
}
process.exit();
