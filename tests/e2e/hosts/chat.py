"""The example `chat` with real vLLM, Traefik and PostgreSQL, and a substitute for its web UI."""

import json
import re
import subprocess
import sys
from pathlib import Path

import dataplane
import lab
import operators

from kit.bundle import build
from kit.namespaces import wait
from kit.runner import sh
from stock import applications, mirror, vllm_image
from stock.user import get, play

API, UI = "https://api.example.com", "https://chat.example.com"
GATEWAY, CLIENT = "192.168.1.211", "192.168.1.1"
COMPLETIONS = "/v1/chat/completions"
QUESTION = "What is the capital of France?"

MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct"
MODEL_DECLARATION = f"""model smol {{
  hub = "{MODEL}", parameters = 134_515_008
  layers = 30, hidden = 576, heads = 9, kv_heads = 3, context = 8192
}}"""
REQUEST = json.dumps(
    {
        "model": MODEL,
        "messages": [{"role": "user", "content": QUESTION}],
        "temperature": 0,
        "max_tokens": 10,
        "stream": True,
    }
)


def curl(url, *options):
    """The command of a client in the office, which verifies the gateway's certificate."""
    route = ["--interface", CLIENT, "--connect-to", f"::{GATEWAY}:"]
    return ["curl", "-sS", "--max-time", "240", "--cacert", "tls.crt", *route, *options, url]


def status(url, *options):
    return sh(*curl(url, "-o/dev/null", "-w%{http_code}", *options))


def start_hosts():
    dataplane.enable()
    applications.enabled.add(vllm_image.NAME)
    applications.mounts.update(vllm_image.MOUNTS)
    # The lab does not masquerade pod addresses, so the model hub needs a route back.
    operators.controllers["replies"] = operators.route_pods
    lab.start()

    hub = [vllm_image.SERVING_LAB / "hub.py", f"{vllm_image.INSTALLATION}/cache"]
    subprocess.Popen([sys.executable, *hub, mirror.ADDRESS, str(vllm_image.HUB_PORT)])


def install():
    """Follows the example's README, whose only shell block creates the Secrets."""
    play("site.yml", aic_ready_timeout=300).says("The installation is not finished", "kubectl create secret")

    [commands] = re.findall(r"```sh\n(.*?)```", Path("README.md").read_text(), re.DOTALL)
    sh("sh", "-ec", commands)
    subprocess.run(["sh", "build/install/ready.sh", "--timeout", "900"], check=True)


def check_stream():
    key = f"Authorization: Bearer {Path('api.key').read_text()}"
    timing = "-w%{time_starttransfer} %{time_total}"
    *lines, times = sh(*curl(API + COMPLETIONS, "--fail", timing, "-H", key, "--json", REQUEST)).splitlines()

    events = [json.loads(line.removeprefix("data: ")) for line in lines if line.startswith("data: {")]
    words = [event["choices"][0]["delta"].get("content", "") for event in events]
    assert "Paris" in "".join(words) and "data: [DONE]" in lines, lines

    first, last = map(float, times.split())
    assert last - first > 0.05, "the gateway has buffered the response"
    print(f"  {len(events)} events in {last - first:.1f} s: {''.join(words)}")


def check_key():
    """Tries each operation that the server lists. vLLM answers with 401, and Traefik with 404."""
    [pod] = get("pods", "-n", "llm")["items"]
    paths = json.loads(sh("curl", "-fsS", f"http://{pod['status']['podIP']}:8000/openapi.json"))["paths"]
    assert {COMPLETIONS, "/invocations"} <= paths.keys(), list(paths)

    statuses = {}
    for path, methods in (paths | {"/docs": ["get"], "/openapi.json": ["get"]}).items():
        url = API + re.sub(r"{\w+}", "1", path)
        for method in methods:
            statuses[method, path] = status(url, "-X", method.upper(), "--json", REQUEST)

    answered = {operation: code for operation, code in statuses.items() if code not in ("401", "404")}
    assert not answered, answered
    assert statuses["post", COMPLETIONS] == "401"
    assert status(f"{API}/v1/../invocations", "--path-as-is", "--json", REQUEST) in ("401", "404")
    assert status(API + COMPLETIONS, "-H", "Authorization: Bearer wrong", "--json", REQUEST) == "401"
    print(f"  none of {len(statuses)} operations answers without the key")


def check_database():
    answer = sh(*curl(f"{UI}/chats", "--fail", "--data", QUESTION))
    assert "Paris" in answer, answer

    sh("kubectl", "delete", "pods", "--all", "-n", "db")
    sh("kubectl", "wait", "pods", "--all", "-n", "db", "--for=condition=Ready", "--timeout=180s")
    assert wait(lambda: status(f"{UI}/chats") == "200", 60), sh("kubectl", "logs", "-n", "ui", "deployment/ui")
    assert sh(*curl(f"{UI}/chats")) == f"{answer}\n"

    in_pod = ["kubectl", "exec", "-n", "db", "deployment/db", "--"]
    assert sh(*in_pod, "id", "-u") == "0\n"
    server = sh(*in_pod, "cat", "/proc/1/status")
    assert "Uid:\t999" in server and f"CapEff:\t{0:016}" in server, server


def chat():
    build("chat", [('"1.36"', '"1.34.3"'), ('"Qwen/Qwen3-8B"', "smol")], MODEL_DECLARATION)
    start_hosts()
    install()

    check_stream()
    check_key()
    check_database()


TESTS = {"traffic-chat": chat}
