"""Stand-ins for the exporters and for the receiver of notifications."""

import http.server
import json
import threading


class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, text):
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


def serve(handler, address="127.0.0.1", port=0):
    """Returns the server's address and port."""
    server = http.server.ThreadingHTTPServer((address, port), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"{address}:{server.server_port}"


def sample(metric, labels, value):
    selector = ",".join(f'{key}="{text}"' for key, text in labels.items())
    return f"{metric}{{{selector}}} {value}\n"


class Exporter:
    """Serves `series`, a list of metric, labels and value. A value can be a function."""

    def __init__(self, series, address="127.0.0.1", port=0):
        self.series = series
        exporter = self

        class Metrics(Handler):
            def do_GET(self):
                self.reply("".join(exporter.samples()))

        self.address = serve(Metrics, address, port)

    def samples(self):
        for metric, labels, value in self.series:
            yield sample(metric, labels, value() if callable(value) else value)


class Receiver:
    """Records the JSON body of each request. Slack's incoming webhooks also answer `ok`."""

    def __init__(self, address="127.0.0.1"):
        self.messages = messages = []

        class Hook(Handler):
            def do_POST(self):
                messages.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
                self.reply("ok")

        self.url = f"http://{serve(Hook, address)}/hook"
