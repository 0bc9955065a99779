"""A mock container runtime that is ready and has no containers."""

import contextlib
import os
from concurrent.futures import ThreadPoolExecutor

import grpc

from kit.protobuf import field

SOCKET = "/run/runtime.sock"


# The field numbers are those of the CRI API v1. All other answers are empty.
FILE_SYSTEM = field(1, 1) + field(2, field(1, b"/var/lib")) + field(3, field(1, 1)) + field(4, field(1, 1))
CONDITIONS = b"".join(field(1, field(1, name) + field(2, 1)) for name in (b"RuntimeReady", b"NetworkReady"))
ANSWERS = {
    "Version": field(1, b"0.1.0") + field(2, b"mock") + field(3, b"1.0.0") + field(4, b"v1"),
    "Status": field(1, CONDITIONS),
    "ImageFsInfo": field(1, FILE_SYSTEM) + field(2, FILE_SYSTEM),
}


class Handler(grpc.GenericRpcHandler):
    def service(self, call):
        answer = ANSWERS.get(call.method.split("/")[-1], b"")
        return grpc.unary_unary_rpc_method_handler(lambda *_: answer)


@contextlib.contextmanager
def serve():
    server = grpc.server(ThreadPoolExecutor(2), [Handler()])
    server.add_insecure_port(f"unix://{SOCKET}")
    server.start()
    os.chmod(SOCKET, 0o666)
    try:
        yield
    finally:
        server.stop(0).wait()
