"""Sends datagrams between interfaces of test hosts."""

import collections
import contextlib
import itertools
import re
import socket
import time

from kit.namespaces import check, inside

PORT, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE, ETH_P_IP = 4791, 10, 3, 0x0800
Endpoint = collections.namedtuple("Endpoint", "node device address mtu")
rounds = itertools.count()


def probe(description, pairs, **options):
    """Checks that a datagram arrives for each pair."""
    if pairs:
        lost = undelivered(pairs, **options)
        example = "".join(f"; lost {a.node} {a.address} to {b.node} {b.address}" for a, b in lost[:1])
        check(not lost, f"{description}: {len(pairs) - len(lost)} of {len(pairs)}{example}")


def undelivered(pairs, rdma=False, full=False, tries=40):
    """The pairs for which no datagram arrives. With `rdma`, it must use the interfaces that
    own the two addresses, as RoCE does. With `full`, it has the size of the MTU."""
    pending, tag = dict(enumerate(pairs)), next(rounds)
    kind = socket.SOCK_DGRAM | socket.SOCK_NONBLOCK
    with contextlib.ExitStack() as stack:
        senders, receivers = {}, {}
        for end in set(itertools.chain(*pairs)):
            with inside(end.node):
                senders[end] = receivers[end] = stack.enter_context(socket.socket(type=kind))
                senders[end].setsockopt(socket.IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE)
                senders[end].bind((end.address, PORT))
                if rdma:
                    senders[end].setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, end.device.encode())
                    receivers[end] = stack.enter_context(socket.socket(socket.AF_PACKET, kind))
                    receivers[end].bind((end.device, ETH_P_IP))

        def receive(end):
            with contextlib.suppress(OSError):
                for _ in range(1000):
                    data, origin = receivers[end].recvfrom(128)
                    match = re.match(rb"%d:(\d+);" % tag, data[28:] if rdma else data)
                    if match and pairs[int(match[1])][1] == end and (not rdma or origin[2] == socket.PACKET_HOST):
                        pending.pop(int(match[1]), None)

        for _ in range(tries):
            for index, (a, b) in list(pending.items()):
                payload = (b"%d:%d;" % (tag, index)).ljust(min(a.mtu, b.mtu) - 28 if full else 32)
                with contextlib.suppress(OSError):
                    senders[a].sendto(payload, (b.address, PORT))
                receive(b)
            if not pending:
                break
            time.sleep(0.5)
            for end in receivers:
                receive(end)
    return list(pending.values())
