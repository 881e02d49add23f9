// The node-postgres pool of bench/restarts: pools.mjs NAME default|advised WORKERS PAUSE_MS. Runs until its input ends.
import { setTimeout } from "node:timers/promises";
import pg from "pg";

const [, , , mode, workers, pause] = process.argv;
const pool = new pg.Pool({ max: Number(workers), ...(mode === "advised" ? { maxLifetimeSeconds: 30 } : {}) });
// Without a listener, a closed idle connection would crash the process.
pool.on("error", () => {});
process.stdin.on("end", () => process.exit()).resume();

for (let worker = 0; worker < workers; worker++) {
  (async () => {
    for (;;) {
      console.log(await pool.query("select 42").then(() => "ok", error => `error ${error.message}`));
      await setTimeout(pause * (0.8 + 0.4 * Math.random()));
    }
  })();
}
