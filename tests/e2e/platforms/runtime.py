"""A mock container runtime that is ready and has no containers."""

import contextlib
import os
from concurrent.futures import ThreadPoolExecutor

import grpc

SOCKET = "/run/runtime.sock"


def nested(number, data):
    """Encodes a Protocol Buffers field of less than 128 bytes."""
    return bytes([number << 3 | 2, len(data)]) + data


def flag(number):
    return bytes([number << 3, 1])


# The field numbers are those of the CRI API v1. All other answers are empty.
FILE_SYSTEM = flag(1) + nested(2, nested(1, b"/var/lib")) + nested(3, flag(1)) + nested(4, flag(1))
CONDITIONS = b"".join(nested(1, nested(1, name) + flag(2)) for name in (b"RuntimeReady", b"NetworkReady"))
ANSWERS = {
    "Version": nested(1, b"0.1.0") + nested(2, b"mock") + nested(3, b"1.0.0") + nested(4, b"v1"),
    "Status": nested(1, CONDITIONS),
    "ImageFsInfo": nested(1, FILE_SYSTEM) + nested(2, FILE_SYSTEM),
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
