"""Generates strategic merge patches for the pod template of the Deployment `web`.

The patches come from the Kubernetes API and the Pod Security Standards, not from the rules of `aic`.
The groups only balance the sample. The API server decides every verdict.
"""

import random
from typing import Any, NamedTuple

Json = dict[str, Any]
Variants = list[Json]

LEVELS = ("baseline", "restricted")
COUNT = 100
INVALID_COUNT = 21
RESTRICTED = {
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]},
    "runAsNonRoot": True,
    "runAsUser": 1000,
    "seccompProfile": {"type": "RuntimeDefault"},
}
SELECTOR = {"matchLabels": {"app.kubernetes.io/name": "web"}}


class Case(NamedTuple):
    level: str
    patch: Json


def metadata(**fields) -> Json:
    return {"metadata": fields}


def pod(**fields) -> Json:
    return {"spec": fields}


def web(**fields) -> Json:
    return pod(containers=[{"name": "web", **fields}])


def helper(**fields) -> Json:
    """Returns a new container that satisfies both levels, unless the fields change that."""
    return {
        "name": "helper",
        "image": "registry.example.com/helper:1.0",
        "resources": {"requests": {"cpu": "100m", "memory": "64Mi"}, "limits": {"memory": "64Mi"}},
        "securityContext": RESTRICTED,
        **fields,
    }


def container_contexts(**fields) -> Variants:
    """Sets security context fields in the main container, a second container or an init container."""
    context = {key: value for key, value in (RESTRICTED | fields).items() if value is not None}
    added = helper(securityContext=context)
    return [web(securityContext=fields), pod(containers=[added]), pod(initContainers=[added])]


def contexts(**fields) -> Variants:
    return [pod(securityContext=fields), *container_contexts(**fields)]


def volume(source: Json, name: str = "data", **mount) -> Json:
    mounts = [{"name": name, "mountPath": "/data", **mount}]
    return pod(volumes=[{"name": name, **source}], containers=[{"name": "web", "volumeMounts": mounts}])


def variable(**fields) -> Json:
    return web(env=[{"name": "SETTING", **fields}])


def sysctl(name: str, value: str) -> Json:
    return pod(securityContext={"sysctls": [{"name": name, "value": value}]})


def toleration(**fields) -> Json:
    return pod(tolerations=[{"key": "example.com/maintenance", **fields}])


def spread(**fields) -> Json:
    constraint = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway"}
    return pod(topologySpreadConstraints=[{**constraint, "labelSelector": SELECTOR, **fields}])


def preference(weight: int, **expression) -> Json:
    term = {"weight": weight, "preference": {"matchExpressions": [{"key": "kubernetes.io/os", **expression}]}}
    return pod(affinity={"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [term]}})


def harmless(rng: random.Random) -> Variants:
    """Returns common changes, and allowed values that are close to forbidden values."""
    seconds, port, user = rng.randint(15, 120), rng.randint(9000, 9999), rng.randint(1001, 65534)
    return [
        metadata(labels={"example.com/team": rng.choice(["search", "ML_platform", ""])}),
        metadata(annotations={"prometheus.io/port": str(port)}),
        variable(value=str(seconds)),
        variable(name="log.level", value="debug"),
        variable(valueFrom={"fieldRef": {"fieldPath": rng.choice(["status.podIP", "spec.nodeName"])}}),
        variable(valueFrom={"resourceFieldRef": {"resource": "limits.memory", "divisor": "1Mi"}}),
        variable(valueFrom={"secretKeyRef": {"name": "settings", "key": "token", "optional": True}}),
        web(args=[f"--timeout={seconds}"], workingDir="/srv"),
        web(imagePullPolicy=rng.choice(["Always", "IfNotPresent"])),
        web(terminationMessagePolicy="FallbackToLogsOnError"),
        web(ports=[{"name": "metrics", "containerPort": port}]),
        web(ports=[{"containerPort": port, "protocol": "UDP", "hostPort": 0}]),
        web(resources={"limits": {"cpu": rng.choice(["1000m", "1.5", 2])}}),
        web(resources={"requests": {"memory": rng.choice(["512Mi", "1G", "1024Mi"])}}),
        web(livenessProbe=None),
        web(livenessProbe={"httpGet": None, "tcpSocket": {"port": "http"}}),
        web(readinessProbe={"successThreshold": 2, "periodSeconds": seconds}),
        web(readinessProbe={"httpGet": {"httpHeaders": [{"name": "Host", "value": "web.example.com"}]}}),
        web(startupProbe={"tcpSocket": {"port": 8080}, "failureThreshold": seconds}),
        web(lifecycle={"postStart": {"exec": {"command": ["/bin/warm-cache"]}}}),
        pod(terminationGracePeriodSeconds=seconds),
        pod(containers=[helper()]),
        pod(initContainers=[helper()]),
        pod(initContainers=[helper(restartPolicy="Always", startupProbe={"tcpSocket": {"port": port}})]),
        pod(dnsConfig={"options": [{"name": "ndots", "value": "2"}]}),
        pod(dnsPolicy="None", dnsConfig={"nameservers": ["192.168.1.1"]}),
        pod(hostAliases=[{"ip": f"192.168.1.{seconds}", "hostnames": ["db.example.com"]}]),
        pod(hostname="web", subdomain="internal"),
        pod(hostNetwork=False, hostIPC=False),
        pod(hostUsers=False),
        pod(shareProcessNamespace=True),
        pod(os={"name": "linux"}),
        pod(serviceAccountName="default"),
        pod(priorityClassName=rng.choice(["aic-default", None])),
        pod(securityContext={"fsGroup": user, "fsGroupChangePolicy": "OnRootMismatch"}),
        toleration(operator="Exists", effect="NoExecute", tolerationSeconds=seconds),
        spread(maxSkew=rng.randint(1, 3)),
        preference(rng.randint(1, 100), operator="In", values=["linux"]),
        volume({"emptyDir": {"medium": "Memory", "sizeLimit": f"{seconds}Mi"}}),
        volume({"configMap": {"name": "settings", "optional": True, "defaultMode": 0o440}}, subPath="app.conf"),
        volume({"projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 600}}]}}),
        sysctl("net.ipv4.ip_unprivileged_port_start", "80"),
        sysctl("net.ipv4.tcp_keepalive_time", str(seconds)),
        sysctl("net.ipv4.tcp_rmem", "4096 131072 6291456"),
        rng.choice(contexts(runAsUser=user, runAsGroup=0)),
        rng.choice(contexts(seLinuxOptions={"type": rng.choice(["container_t", "container_engine_t"])})),
        rng.choice(contexts(seccompProfile={"type": "Localhost", "localhostProfile": "web.json"})),
        rng.choice(contexts(appArmorProfile={"type": "RuntimeDefault"})),
        rng.choice(container_contexts(capabilities={"drop": ["ALL"], "add": ["NET_BIND_SERVICE"]})),
        rng.choice(container_contexts(privileged=False, procMount="Default")),
    ]


def invalid(rng: random.Random) -> Variants:
    """Returns mistakes for API validation."""
    return [
        metadata(labels={"team": rng.choice(["ML platform", "ml/search", "search-"])}),
        metadata(labels={"app.kubernetes.io/name": "frontend"}),
        metadata(annotations={"example.com/team/owner": "search"}),
        variable(value=rng.choice([8, True])),
        variable(name="DEBUG=1"),
        variable(value="1", valueFrom={"fieldRef": {"fieldPath": "metadata.name"}}),
        variable(valueFrom={"fieldRef": {"fieldPath": rng.choice(["spec.hostname", "status.podIp"])}}),
        variable(valueFrom={"secretKeyRef": {"name": "Web_Settings", "key": "token"}}),
        web(imagePullPolicy="always"),
        web(readOnlyRootFilesystem=True),
        web(ports=[{"containerPort": rng.randint(65536, 99999)}]),
        web(ports=[{"containerPort": 9090, "name": rng.choice(["prometheus-metrics", "http_admin"])}]),
        web(ports=[{"containerPort": 9090, "name": "http"}]),
        web(resources={"requests": {"memory": f"{rng.randint(2, 8)}Gi"}}),
        web(resources={"limits": {"cpu": f"{rng.randint(1, 9)}00m"}}),
        web(resources={"limits": {"memory": "2GB"}}),
        web(resources={"limits": {"gpu": 1}}),
        web(resources={"requests": {"hugepages-2Mi": "128Mi"}}),
        web(livenessProbe={"successThreshold": 2}),
        web(livenessProbe={"tcpSocket": {"port": 8080}}),
        web(readinessProbe={"httpGet": {"port": "8080"}}),
        web(readinessProbe={"terminationGracePeriodSeconds": 5}),
        web(startupProbe={"failureThreshold": 30}),
        web(lifecycle={"preStop": {"exec": {"command": ["/bin/drain"]}}}),
        web(volumeMounts=[{"name": "cache", "mountPath": "/cache"}]),
        pod(terminationGracePeriodSeconds=rng.randint(1, 9)),
        pod(restartPolicy=rng.choice(["Never", "OnFailure"])),
        pod(activeDeadlineSeconds=3600),
        pod(containers=[{"name": "app", "args": ["--verbose"]}]),
        pod(containers=[helper(name="log_shipper")]),
        pod(initContainers=[helper(name="web")]),
        pod(initContainers=[helper(readinessProbe={"tcpSocket": {"port": 9000}})]),
        pod(dnsPolicy="None"),
        pod(dnsConfig={"nameservers": ["dns.example.com"]}),
        pod(hostAliases=[{"ip": "192.168.1.0/24", "hostnames": ["db"]}]),
        pod(hostname="web.example.com"),
        pod(priority=rng.randint(1, 99)),
        toleration(operator="Exists", value="true"),
        toleration(operator="Exists", effect="NoSchedule", tolerationSeconds=60),
        spread(maxSkew=0),
        spread(minDomains=2),
        preference(1000, operator="Exists"),
        preference(50, operator="In"),
        volume({"emptyDir": {}}, name="model_cache"),
        volume({"emptyDir": {}}, subPath=rng.choice(["/cache", "../cache"])),
        volume({"emptyDir": {}}, mountPropagation="Bidirectional"),
        volume({"emptyDir": {}, "configMap": {"name": "settings"}}),
        volume({"secret": {"secretName": "settings", "defaultMode": 644}}),
        volume({"projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 300}}]}}),
        rng.choice(contexts(runAsGroup=-1)),
        rng.choice(contexts(seccompProfile={"type": "Localhost"})),
    ]


def controls(rng: random.Random) -> dict[str, Variants]:
    """Returns violations of each Pod Security control. The last six controls apply only to `restricted`."""
    forbidden_capability = rng.choice(["NET_ADMIN", "NET_RAW", "SYS_PTRACE", "IPC_LOCK"])
    baseline_capability = rng.choice(["CHOWN", "SETUID", "KILL"])
    selinux = rng.choice([{"type": "spc_t"}, {"user": "system_u"}, {"role": "system_r"}])

    return {
        "HostProcess": [pod(hostNetwork=True, securityContext={"windowsOptions": {"hostProcess": True}})],
        "host namespaces": [pod(hostNetwork=True), pod(hostPID=True), pod(hostIPC=True)],
        "privileged containers": container_contexts(privileged=True, allowPrivilegeEscalation=True),
        "baseline capabilities": container_contexts(capabilities={"drop": ["ALL"], "add": [forbidden_capability]}),
        "hostPath volumes": [volume({"hostPath": {"path": path}}) for path in ("/mnt/models", "/var/log")],
        "host ports": [web(ports=[{"containerPort": 8080, "hostPort": port}]) for port in (80, 8080)],
        "probe and lifecycle hosts": [
            web(livenessProbe={"httpGet": {"host": "127.0.0.1"}}),
            web(startupProbe={"tcpSocket": {"host": "db.example.com", "port": 5432}}),
            web(lifecycle={"postStart": {"httpGet": {"host": "localhost", "port": 8080}}}),
        ],
        "AppArmor": [
            *contexts(appArmorProfile={"type": "Unconfined"}),
            metadata(annotations={"container.apparmor.security.beta.kubernetes.io/web": "unconfined"}),
        ],
        "SELinux": contexts(seLinuxOptions=selinux),
        "procMount": [pod(hostUsers=False, **item["spec"]) for item in container_contexts(procMount="Unmasked")],
        "baseline seccomp": contexts(seccompProfile={"type": "Unconfined"}),
        "sysctls": [sysctl(name, "4096") for name in ("net.core.somaxconn", "kernel.msgmax", "kernel.shmmni")],
        "volume types": [
            volume({"nfs": {"server": "192.168.1.5", "path": "/models"}}),
            volume({"iscsi": {"targetPortal": "192.168.1.5", "iqn": "iqn.2020-01.com.example:models", "lun": 0}}),
        ],
        "privilege escalation": container_contexts(allowPrivilegeEscalation=rng.choice([True, None])),
        "runAsNonRoot": contexts(runAsNonRoot=False),
        # The container overrides the user, so that the pod violates no other control and the kubelet can start it.
        "runAsUser": [
            pod(securityContext={"runAsUser": 0}, containers=[{"name": "web", "securityContext": {"runAsUser": user}}])
            for user in (1000, 65534)
        ],
        "restricted seccomp": container_contexts(seccompProfile=None),
        "restricted capabilities": [
            *container_contexts(capabilities={"drop": ["NET_RAW"]}),
            *container_contexts(capabilities={"drop": ["ALL"], "add": [baseline_capability]}),
        ],
    }


def absent_references(rng: random.Random) -> Variants:
    return [
        pod(serviceAccountName=rng.choice(["frontend", "web-reader"])),
        pod(priorityClassName=rng.choice(["high-priority", "aic-services"])),
        pod(runtimeClassName=rng.choice(["gvisor", "kata"])),
    ]


def generate(seed: int) -> list[Case]:
    """Returns distinct patches. A Pod Security control appears at both levels, unless it has only one variant."""
    rng = random.Random(seed)

    chosen: list[tuple[str, Json]] = []
    for variants in controls(rng).values():
        rng.shuffle(variants)
        chosen.extend(zip(LEVELS, variants, strict=False))

    others = absent_references(rng) + rng.sample(invalid(rng), INVALID_COUNT)
    others += rng.sample(harmless(rng), COUNT - len(chosen) - len(others))
    chosen.extend((rng.choice(LEVELS), template) for template in others)

    return [Case(level, {"spec": {"template": template}}) for level, template in chosen]
