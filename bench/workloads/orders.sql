-- Three transactions modeled on TPC-C, as functions and as procedures. Each client has its own district.
CREATE TABLE districts (id int PRIMARY KEY, orders int NOT NULL DEFAULT 0, paid int NOT NULL DEFAULT 0);
CREATE TABLE stock (district int, item int, quantity int NOT NULL DEFAULT 100000, PRIMARY KEY (district, item));
CREATE TABLE order_lines (district int, number int, item int, amount int, PRIMARY KEY (district, number, item));
INSERT INTO districts SELECT generate_series(0, 19);
INSERT INTO stock SELECT id, generate_series(0, 999) FROM districts;
ANALYZE districts, stock;

-- Returns the number of the new order.
CREATE FUNCTION new_order(d int, step int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    placed int;
BEGIN
    UPDATE districts SET orders = orders + 1 WHERE id = d RETURNING orders INTO placed;
    FOR line IN 1..10 LOOP
        UPDATE stock SET quantity = quantity - 1 WHERE district = d AND item = (10 * step + line) % 1000;
        INSERT INTO order_lines VALUES (d, placed, (10 * step + line) % 1000, line);
    END LOOP;
    RETURN placed;
END $$;

-- Returns the amount of the district's last order.
CREATE FUNCTION order_status(d int, step int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
    RETURN (SELECT sum(amount) FROM order_lines
            WHERE district = d AND number = (SELECT orders FROM districts WHERE id = d));
END $$;

-- Returns the district's number of payments.
CREATE FUNCTION payment(d int, step int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    total int;
BEGIN
    INSERT INTO payments (client, step) VALUES (d, step);
    UPDATE districts SET paid = paid + 1 WHERE id = d RETURNING paid INTO total;
    RETURN total;
END $$;

SELECT format('CREATE PROCEDURE call_%s(d int, step int, INOUT result int) LANGUAGE plpgsql
               AS $$ BEGIN result := %1$s(d, step); END $$', name)
FROM unnest('{new_order, order_status, payment}'::text[]) name \gexec
