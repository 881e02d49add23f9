// The Node.js pools of bench/restarts: pools.mjs NAME default|advised WORKERS PAUSE_MS. Runs until its input ends.
import { setTimeout } from "node:timers/promises";
import { sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import pg from "pg";
import postgres from "postgres";

const [, , name, mode, workers, pause] = process.argv;
const pool = new pg.Pool({ max: Number(workers), ...(mode === "advised" ? { maxLifetimeSeconds: 30 } : {}) });
// Without a listener, a closed idle connection would crash the process.
pool.on("error", () => {});
pool.on("connect", client => client.on("error", () => {}));
const postgresJs = postgres({ max: Number(workers), ...(mode === "advised" ? { max_lifetime: 30 } : {}) });
const request = {
  "node-postgres": () => pool.query("select 42"),
  Drizzle: () => drizzle(pool).transaction(transaction => transaction.execute(sql`select 42`)),
  "postgres.js": () => postgresJs`select 42`,
}[name];
process.stdin.on("end", () => process.exit()).resume();

for (let worker = 0; worker < workers; worker++) {
  (async () => {
    for (;;) {
      console.log(await request().then(() => "ok", error => `error ${error.message.split("\n")[0]}`));
      await setTimeout(pause * (0.8 + 0.4 * Math.random()));
    }
  })();
}
