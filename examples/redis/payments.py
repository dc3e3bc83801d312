# A payments API on Redis with Sentinel. With --wait, it only acknowledges a payment once a replica has it.
import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from redis import RedisError, Sentinel

hosts = ["db-1.example.com", "db-2.example.com", "db-3.example.com"]
master = Sentinel([(host, 26379) for host in hosts], socket_timeout=2).master_for("bank")


def book(payment):
    # WAIT only covers the writes of its own connection, which a pipeline keeps.
    commands = master.pipeline(transaction=False).hset("firedrill-example", payment, 1)
    if "--wait" not in sys.argv:
        commands.execute()
    elif commands.wait(1, 1000).execute()[-1] < 1:
        raise RedisError("no replica has it")


class Payments(BaseHTTPRequestHandler):
    def do_POST(self):
        payment = json.loads(self.rfile.read(int(self.headers["content-length"])))
        self.answer(lambda: book(payment["id"]))

    def do_GET(self):
        self.answer(lambda: [{"id": key.decode()} for key in master.hkeys("firedrill-example")])

    def answer(self, work):
        try:
            status, body = 200, work()
        except RedisError as error:
            status, body = 503, str(error)
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())


server = ThreadingHTTPServer(("127.0.0.1", 7083), Payments)
print("the API listens on port 7083", flush=True)
server.serve_forever()
