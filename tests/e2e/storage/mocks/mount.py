#!/usr/bin/python3
"""Replaces the NFS mount of SERVER:PATH with a bind mount of /servers/SERVER/PATH."""

import os
import sys

assert sys.argv[1:3] == ["-t", "nfs"], sys.argv
server, path = sys.argv[-2].split(":")
os.execv("/usr/bin/busybox", ["mount", "--bind", f"/servers/{server}{path}", sys.argv[-1]])
