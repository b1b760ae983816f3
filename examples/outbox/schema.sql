-- The events that relay.py has not sent yet. The checks keep out a row that could never be sent.
CREATE TABLE outbox (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    key text NOT NULL CHECK (key ~ '^[^[:cntrl:]]{1,200}$'),
    body text NOT NULL CHECK (octet_length(body) BETWEEN 1 AND 1000000)
);

-- Call this in the transaction that does the work: SELECT publish('order-17', 'paid');
-- The lock lasts until the commit, so the events of one key commit in the order of their ids.
CREATE FUNCTION publish(key text, body text) RETURNS bigint LANGUAGE sql AS $$
    SELECT pg_advisory_xact_lock(hashtextextended(key, 0));
    INSERT INTO outbox (key, body) VALUES (key, body) RETURNING id;
$$;
