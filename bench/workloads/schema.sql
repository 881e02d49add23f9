-- The tables of all applications. A read expects a balance of seven times the id, and a write adds a payment.
CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL);
INSERT INTO accounts SELECT id, 7 * id FROM generate_series(0, 999) id;
ANALYZE accounts;

CREATE TABLE payments (id serial PRIMARY KEY, client int NOT NULL, step int NOT NULL, UNIQUE (client, step));

CREATE PROCEDURE pay(client int, step int) LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO payments (client, step) VALUES (client, step);
END $$;
