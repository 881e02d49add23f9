// The protocol of ../workload.py, for the JavaScript workers that only see planned events.
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";

export const options = { max: Number(process.env.POOL_SIZE), ssl: { rejectUnauthorized: false } };

// run(executor, sql, token) runs a statement on `pool`, or on the executor that transaction(body) gives to its body.
export function serve(library, { pool, run, transaction }) {
  async function handle(line) {
    const [token, ending, , ...steps] = line.split("\t");
    let outcome = ending === "autocommit" ? "unknown" : "failed", errors = "";

    async function runSteps(executor) {
      for (const step of steps) await run(executor, step.replace(/^run /, ""), token);
      outcome = "unknown";
    }

    try {
      await (ending === "autocommit" ? runSteps(pool) : transaction(runSteps));
      outcome = "committed";
    } catch (thrown) {
      // Drizzle wraps the driver's error.
      const error = thrown.cause ?? thrown;
      errors = `[${error.code ?? error.name}] ${error.message} ${error.detail ?? ""}`.replace(/\s+/g, " ");
    }
    console.log([token, outcome, errors].join("\t"));
  }

  const manifest = new URL(`node_modules/${library}/package.json`, import.meta.url);
  console.log(JSON.parse(readFileSync(manifest, "utf8")).version);
  createInterface({ input: process.stdin }).on("line", handle).on("close", process.exit);
}
