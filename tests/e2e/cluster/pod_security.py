"""Compares AIC1628 with the Pod Security admission of a real API server."""

import json
from pathlib import Path

from kit import control_plane
from kit.control_plane import create, kubectl, new
from kit.namespaces import wait
from kit.runner import aic

RESTRICTED = {
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]},
    "runAsNonRoot": True,
    "seccompProfile": {"type": "RuntimeDefault"},
}
SPECS = [
    {},
    *({field: True} for field in ("hostNetwork", "hostPID", "hostIPC")),
    *(
        {"volumes": [{"name": "v", **source}]}
        for source in ({"hostPath": {"path": "/"}}, {"emptyDir": {}}, {"nfs": {"server": "a", "path": "/"}})
    ),
    *(
        {"securityContext": {"sysctls": [{"name": name, "value": "1"}]}}
        for name in ("net.core.somaxconn", "net.ipv4.tcp_rmem", "net.ipv4.tcp_keepalive_time")
    ),
]
CONTEXTS = [
    *({field: None} for field in RESTRICTED),
    *({"capabilities": {"drop": ["ALL"], "add": [name]}} for name in ("IPC_LOCK", "CHOWN", "NET_BIND_SERVICE")),
    *({field: {"type": "Unconfined"}} for field in ("seccompProfile", "appArmorProfile")),
    *({"seLinuxOptions": {"type": name}} for name in ("spc_t", "container_t")),
    {"privileged": True, "allowPrivilegeEscalation": True},
    {"runAsUser": 0},
]


def test():
    control_plane.start()
    for level in ("baseline", "restricted"):
        namespace = new("Namespace", level)
        namespace["metadata"]["labels"] = {"pod-security.kubernetes.io/enforce": level}
        create([namespace])
        assert wait(lambda level=level: kubectl(f"get -n {level} serviceaccount default --ignore-not-found"))
        for spec, context in [*((spec, {}) for spec in SPECS), *(({}, context) for context in CONTEXTS)]:
            container = {"name": "a", "image": "a", "securityContext": RESTRICTED | context}
            pod = new("Pod", "a", spec={"containers": [container], **spec})
            pod["metadata"]["namespace"] = level
            is_admitted = bool(kubectl("create --dry-run=server -f -", stdin=json.dumps(pod), codes=(0, 1)))
            Path("pod.json").write_text(json.dumps(namespace) + json.dumps(pod))
            assert ("AIC1628" not in aic("check", "pod.json", "--format", "json", codes=(0, 1))) == is_admitted, pod
