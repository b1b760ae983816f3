-- The table whose changes are captured.
CREATE TABLE customers (id bigint PRIMARY KEY, name text NOT NULL, notes text);

-- Without this, the message for an update lacks the large values that the update has not changed.
ALTER TABLE customers REPLICA IDENTITY FULL;

-- The tables of follow.py, which can be in another database: the copy, and the log positions of each row's last change and snapshot.
CREATE TABLE customers_copy (LIKE customers INCLUDING ALL);
CREATE TABLE customers_applied (id bigint PRIMARY KEY, lsn bigint NOT NULL DEFAULT 0, snapshot bigint NOT NULL DEFAULT 0);
