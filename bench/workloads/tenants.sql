-- A schema for each client. Its balances are higher by the client's number, so a read shows whose table it came from.
SELECT format('CREATE SCHEMA t%s', tenant),
       format('CREATE TABLE t%s.accounts (LIKE accounts INCLUDING ALL)', tenant),
       format('INSERT INTO t%s.accounts SELECT id, balance + %1$s FROM accounts', tenant),
       format('CREATE TABLE t%s.payments () INHERITS (payments)', tenant)
FROM generate_series(0, 19) tenant \gexec
