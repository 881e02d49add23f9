\set id random(1, 500000)
SELECT abalance FROM pgbench_accounts WHERE aid = :id;
