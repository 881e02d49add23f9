// The worker for node-postgres and its pool. ../workload.py describes the protocol.
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import pg from "pg";

const ssl = process.env.PGSSLMODE === "require" && { rejectUnauthorized: false };
const pool = new pg.Pool({ max: Number(process.env.POOL_SIZE), ssl });
// Without these listeners, a connection that closes between two queries would crash the process.
pool.on("error", () => {});
pool.on("connect", client => client.on("error", () => {}));

async function run(token, ending, timeout, ...steps) {
  let outcome = "failed", client, isBroken = false;
  const errors = [];
  const note = error => errors.push(`[${error.code ?? error.name}] ${error.message} ${error.detail ?? ""}`);
  const query = (text, values) => client.query({ text, values, query_timeout: Number(timeout) });

  async function runOptional(sql) {
    try {
      await query("savepoint optional");
      await query(sql, [token]);
      await query("release optional");
    } catch (error) {
      note(error);
      await query("rollback to optional").catch(note);
    }
  }

  try {
    client = await pool.connect();
    if (ending === "autocommit") outcome = "unknown";
    else await query("begin");
    for (const step of steps) {
      const [, verb, argument] = step.match(/(\w+) (.*)/);
      if (verb === "pause") await setTimeout(Number(argument));
      else if (verb === "try") await runOptional(argument);
      else await query(argument, [token]);
    }
    if (ending === "commit") outcome = "unknown";
    if (ending !== "autocommit") await query(ending);
    outcome = ending === "rollback" ? "rolled-back" : "committed";
  } catch (error) {
    note(error);
    await client?.query("rollback").catch(() => (isBroken = true));
  }
  client?.release(isBroken);
  console.log([token, outcome, errors.join(" | ").replace(/\s+/g, " ")].join("\t"));
}

console.log(createRequire(import.meta.url)("pg/package.json").version);
createInterface({ input: process.stdin }).on("line", line => run(...line.split("\t"))).on("close", process.exit);
