"""An HTTP proxy between the test's programs and the loopback API server, which can change answers."""

import contextlib
import http.server
import threading

from kit import api
from kit.control_plane import kubectl

FORWARDED = ("accept", "content-type", "user-agent")


class Handler(http.server.BaseHTTPRequestHandler):
    def forward(self):
        """Returns the API server's response to this request."""
        connection, token = api.connect()
        headers = {name: value for name, value in self.headers.items() if name.lower() in FORWARDED}
        connection.request(self.command, self.path, self.body, headers | {"Authorization": f"Bearer {token}"})
        return connection.getresponse()

    def begin(self, status, content_type):
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.end_headers()

    def answer(self, status, content_type, body):
        self.begin(status, content_type)
        self.wfile.write(body.encode())

    def relay(self):
        """Copies the response as it arrives, because a watch has no end."""
        response = self.forward()
        self.begin(response.status, response.getheader("Content-Type", "text/plain"))
        while chunk := response.read1():
            self.wfile.write(chunk)

    def read_body(self):
        if self.headers.get("Transfer-Encoding") != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))

        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size)
            self.rfile.readline()
        self.rfile.readline()
        return body

    def handle_request(self):
        self.body = self.read_body()
        self.resource = self.path.partition("?")[0]
        with contextlib.suppress(ConnectionError):
            self.server.respond(self)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = handle_request

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def between(respond):
    """Sends the requests of kubectl and Helm to `respond`, which calls `relay` or `answer` on each."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.respond = respond
    threading.Thread(target=server.serve_forever, daemon=True).start()

    kubectl(f"config set-cluster test --server=http://127.0.0.1:{server.server_port}")
    try:
        yield
    finally:
        kubectl("config set-cluster test --server=https://127.0.0.1:6443 --insecure-skip-tls-verify")
        server.shutdown()
