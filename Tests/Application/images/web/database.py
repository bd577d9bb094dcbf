"""Connections to the PostgreSQL server that $PGHOST names."""

import pathlib
import queue

import psycopg2

# The lock keeps instances that start together from creating the same table.
SCHEMA = """
    SELECT pg_advisory_xact_lock(1);
    CREATE TABLE IF NOT EXISTS rows (id text PRIMARY KEY);
    CREATE TABLE IF NOT EXISTS reports (number serial PRIMARY KEY, rows bigint NOT NULL);
"""

idle = queue.SimpleQueue()


def connect():
    password = pathlib.Path("/run/secrets/db-password").read_text().strip()
    connection = psycopg2.connect(user="postgres", password=password, connect_timeout=2, sslmode="disable")
    connection.autocommit = True
    connection.cursor().execute(SCHEMA)
    return connection


def execute(statement, *values):
    """Commits a statement, and returns the first column of its result. A connection that fails is not used again."""
    try:
        connection = idle.get_nowait()
    except queue.Empty:
        connection = connect()
    with connection.cursor() as cursor:
        cursor.execute(statement, values)
        column = [row[0] for row in cursor]
    idle.put(connection)
    return column
