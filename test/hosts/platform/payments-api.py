# A payments API on port 8080, with the ordinary client of Redis Sentinel or of MariaDB.
#
#   payments-api.py redis|redis-wait|galera ADDRESS…
#
#   POST /payments    books the body's `id`, once: 201 {"id": …}
#   GET  /payments    every booking: [{"id": …}, …]
import json
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pymysql
from redis.sentinel import Sentinel

_, mode, *addresses = sys.argv


class Redis:
    def __init__(self):
        self.master = Sentinel([(address, 26379) for address in addresses], socket_timeout=5).master_for("bank")

    def book(self, payment):
        # HSET is replicated even if it changes nothing, so a repeated request waits too.
        commands = self.master.pipeline(transaction=False).hset("payments", payment, 1)
        if mode != "redis-wait":
            commands.execute()
        elif commands.wait(1, 1000).execute()[-1] < 1:
            raise TimeoutError("no replica has it")

    def payments(self):
        return [payment.decode() for payment in self.master.hkeys("payments")]


class Galera:
    """Stays with one node until that fails."""

    node = 0

    def query(self, *statement):
        node = self.node
        try:
            with pymysql.connect(
                host=addresses[node], user="bank", database="bank", autocommit=True, connect_timeout=2, read_timeout=4
            ) as connection:
                cursor = connection.cursor()
                cursor.execute(*statement)
                return cursor.fetchall()
        except pymysql.Error:
            if self.node == node:
                self.node = (node + 1) % len(addresses)
            raise

    def book(self, payment):
        self.query("replace into payments values (%s)", [payment])

    def payments(self):
        return [payment for (payment,) in self.query("select id from payments")]


store = Galera() if mode == "galera" else Redis()


class Handler(BaseHTTPRequestHandler):
    def book(self):
        payment = json.loads(self.rfile.read(int(self.headers["content-length"])))["id"]
        store.book(payment)
        with open("/var/log/acknowledged.ndjson", "a") as log:
            log.write(json.dumps({"id": payment, "atMs": time.time() * 1000}) + "\n")
        return {"id": payment}

    def do_POST(self):
        self.answer(201, self.book)

    def do_GET(self):
        self.answer(200, lambda: [{"id": payment} for payment in store.payments()])

    def answer(self, status, work):
        try:
            body = work()
        except Exception as error:
            status, body = 503, {"error": str(error)}
        self.send_response(status)
        self.send_header("content-type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
