"""Encodes the gRPC messages of mocks and clients, which then need no generated code."""


def varint(number: int) -> bytes:
    """Seven bits per byte, lowest first. The top bit says that another byte follows."""
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, value: int | str | bytes) -> bytes:
    """One field of a Protocol Buffers message. A nested message is given as its bytes."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    data = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(data)) + data
