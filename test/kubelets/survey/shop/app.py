"""The request handlers of the shop's gunicorn services."""
import os
import random
import select
import time

from flask import Flask
from psycopg2.extensions import POLL_OK, POLL_READ, set_wait_callback
from psycopg2.pool import SimpleConnectionPool

time.sleep(float(os.environ.get("LOAD_SECONDS", 0)))
app = Flask(__name__)
pool = None
pool_expires = 0


def wait_for_database(connection):
    while (state := connection.poll()) != POLL_OK:
        sockets = ([connection], []) if state == POLL_READ else ([], [connection])
        if not any(select.select(*sockets, [], float(os.environ["QUERY_TIMEOUT_SECONDS"]))):
            raise TimeoutError("the database didn't answer")


if "QUERY_TIMEOUT_SECONDS" in os.environ:
    set_wait_callback(wait_for_database)


def work_seconds():
    return random.uniform(0.1, 0.2)


@app.get("/healthz")
def health():
    return "ok\n"


@app.route("/catalog", methods=["GET", "POST"])
def catalog():
    time.sleep(work_seconds())
    return {"products": []}


@app.route("/orders", methods=["GET", "POST"])
def order():
    global pool, pool_expires
    if time.time() > pool_expires:
        pool = SimpleConnectionPool(1, 1, os.environ["DATABASE_URL"])
        pool_expires = time.time() + float(os.environ.get("POOL_RECYCLE_SECONDS", 3600))
    connection = pool.getconn()
    try:
        with connection, connection.cursor() as cursor:
            cursor.execute("select txid_current(), pg_sleep(%s)", [work_seconds()])
            return {"order": cursor.fetchone()[0]}
    finally:
        pool.putconn(connection)
