// The worker for postgres.js, which pipelines once all its connections are busy. The argument names the package.
import { options, serve } from "./protocol.mjs";

const library = process.argv[2];
const { default: postgres } = await import(library);
// After a few refused connections, version 3 would wait up to 20 s, and count as stuck.
const sql = postgres({ ...options, backoff: () => 0.1 });

serve(library, {
  pool: sql,
  transaction: body => sql.begin(body),
  // As for a tagged template, which is prepared by default.
  run: (executor, text, token) => executor.unsafe(text, [token], { prepare: true }),
});
