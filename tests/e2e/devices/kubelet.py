"""A mock kubelet that counts or allocates the healthy devices of each plugin that registers."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

import grpc

from kit.protobuf import field

# Field numbers of the device plugin API v1beta1.
REQUEST_ENDPOINT, REQUEST_RESOURCE = 2, 3
DEVICE_ID, DEVICE_HEALTH = 1, 2
# Field number of the plugin registration API v1.
INFO_NAME = 2


def fields(message):
    """Yields the number and the data of length-delimited Protocol Buffers fields of less than 128 bytes."""
    while message:
        tag, size = message[:2]
        assert tag & 7 == 2 and size < 128, message
        yield tag >> 3, message[2 : 2 + size]
        message = message[2 + size :]


def connect(socket):
    return grpc.insecure_channel(f"unix://{socket}", [("grpc.default_authority", "localhost")])


def healthy_devices(socket):
    with connect(socket) as plugin:
        response = next(plugin.unary_stream("/v1beta1.DevicePlugin/ListAndWatch")(b"", timeout=30))

    devices = [dict(fields(device)) for _, device in fields(response)]
    return sorted({device[DEVICE_ID].decode() for device in devices if device[DEVICE_HEALTH] == b"Healthy"})


def count_devices(socket):
    return str(len(healthy_devices(socket)))


def allocate_each(socket):
    """Maps each healthy device to the plugin's encoded answer for a container that requests this device."""
    with connect(socket) as plugin:
        allocate = plugin.unary_unary("/v1beta1.DevicePlugin/Allocate")
        return {name: allocate(field(1, field(1, name)), timeout=30) for name in healthy_devices(socket)}


def resource_name(socket):
    """The resource of a socket in the kubelet's directory plugins_registry."""
    with connect(socket) as plugin:
        info = plugin.unary_unary("/pluginregistration.Registration/GetInfo")(b"", timeout=30)
    return dict(fields(info))[INFO_NAME].decode()


@contextlib.contextmanager
def serve(directory, inspect=count_devices):
    """Yields the node's extended resources. A resource is added before its registration returns."""
    resources = {}

    def register(message, _context):
        request = dict(fields(message))
        socket = directory / request[REQUEST_ENDPOINT].decode()
        resources[request[REQUEST_RESOURCE].decode()] = inspect(socket)
        return b""

    methods = {"Register": grpc.unary_unary_rpc_method_handler(register)}
    server = grpc.server(ThreadPoolExecutor(1), [grpc.method_handlers_generic_handler("v1beta1.Registration", methods)])
    server.add_insecure_port(f"unix://{directory}/kubelet.sock")
    server.start()
    try:
        yield resources
    finally:
        server.stop(0).wait()
