SELECT * FROM customers WHERE id = ?
SELECT name, email FROM customers WHERE id = ?
SELECT EXISTS (SELECT FROM orders WHERE customer_id = ?)
SELECT count(*) FROM orders WHERE customer_id = ?
SELECT * FROM orders WHERE id = ?
SELECT id, total FROM orders WHERE customer_id = ? ORDER BY placed_at DESC LIMIT 10
SELECT coalesce(sum(total), 0) FROM orders WHERE customer_id = ? AND status <> 'canceled'
SELECT o.id, o.status, c.name FROM orders o JOIN customers c ON c.id = o.customer_id WHERE o.id = ?
SELECT c.name, max(o.placed_at) FROM customers c LEFT JOIN orders o ON o.customer_id = c.id WHERE c.id = ? GROUP BY 1
SELECT id, name FROM customers WHERE id > ? ORDER BY id LIMIT 25
SELECT status, count(*) FROM orders WHERE customer_id = ? GROUP BY status
SELECT profile ->> 'language' FROM customers WHERE id = ?
SELECT row_to_json(c) FROM customers c WHERE id = ?
SELECT lower(email), upper(name) FROM customers WHERE id = ?
WITH own AS (SELECT total FROM orders WHERE customer_id = ?) SELECT min(total), avg(total) FROM own
SELECT id, rank() OVER (ORDER BY total DESC) FROM orders WHERE customer_id = ?
SELECT id FROM orders WHERE customer_id = ? AND placed_at > now() - interval '30 days'
/* controller='orders',action='show' */ SELECT "orders"."id", "orders"."total" FROM "orders" WHERE "orders"."id" = ? LIMIT 1
SELECT json_agg(json_build_object('id', id, 'total', total)) FROM orders WHERE customer_id = ?
SELECT * FROM open_orders WHERE customer_id = ?
