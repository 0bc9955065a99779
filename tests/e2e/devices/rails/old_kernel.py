"""Runs a command for which RDMA netlink fails with EINVAL, as on an old kernel.

The shared device plugin then skips its check of the RDMA namespace mode, and needs no kernel with RDMA support.
"""

import errno
import os
import socket
import sys

from seccomp import ALLOW, EQ, ERRNO, Arg, SyscallFilter

NETLINK_RDMA = 20

calls = SyscallFilter(ALLOW)
calls.add_rule(ERRNO(errno.EINVAL), "socket", Arg(0, EQ, socket.AF_NETLINK), Arg(2, EQ, NETLINK_RDMA))
calls.load()
os.execvp(sys.argv[1], sys.argv[1:])
