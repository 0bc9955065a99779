"""Sends requests to a running server, with the paths that the bundle's HTTPRoutes forward."""

import json
import time

from bundle import SECRET
from checkpoints import SMOL

from kit.namespaces import check

CHAT = "/v1/chat/completions"


def question(model=SMOL, **options):
    messages = [{"role": "user", "content": "What is the capital of France?"}]
    return {"model": model, "messages": messages, "temperature": 0, "max_tokens": 10, "stream": True, **options}


def forwarded(bundle, path):
    """The path that the server receives, or None if no route matches."""
    rules = [rule for route in bundle.of("HTTPRoute") for rule in route["spec"]["rules"] if "backendRefs" in rule]
    if not rules:
        return path

    for rule in rules:
        rewrites = [item["urlRewrite"]["path"] for item in rule.get("filters", []) if "urlRewrite" in item]
        for match in rule["matches"]:
            prefix = match.get("path", {"value": "/"})["value"].rstrip("/")
            if f"{path}/".startswith(f"{prefix}/"):
                replacement = rewrites[0]["replacePrefixMatch"].rstrip("/") if rewrites else prefix
                return replacement + path.removeprefix(prefix)
    return None


def events(response):
    return (json.loads(line.removeprefix(b"data: ")) for line in response if line.startswith(b"data: {"))


def check_answer(bundle, server, prefix, model):
    path = forwarded(bundle, prefix + CHAT)
    assert path, f"no route forwards {prefix + CHAT}"

    response = server.request(path, question(model), SECRET)
    text = "".join(event["choices"][0]["delta"].get("content", "") for event in events(response))
    check("Paris" in text, f"{prefix + CHAT} streams an answer of `{model}`: {response.status} {text!r}")


def check_key(bundle, server, prefix):
    """Tries every path that the server lists."""
    listed = json.load(server.request("/openapi.json"))["paths"]
    assert CHAT in listed and "/invocations" in listed, list(listed)

    answered = []
    for path, methods in (listed | {"/docs": ["get"], "/openapi.json": ["get"]}).items():
        target = forwarded(bundle, prefix + path)
        if target and server.request(target, question() if "post" in methods else None).status != 401:
            answered.append(path)
    check(not answered, f"none of {len(listed)} paths answers without the key: {answered}")


def check_drain(server):
    """A stream must outlast the default grace period of Kubernetes."""
    stream = events(server.request(CHAT, question(max_tokens=8000, ignore_eos=True), SECRET))
    next(stream)
    server.terminate()

    seconds = 35
    deadline = time.monotonic() + seconds
    try:
        continues = any("choices" in event and time.monotonic() > deadline for event in stream)
    except OSError:
        continues = False

    hook = server.pod.container["lifecycle"]["preStop"]["sleep"]["seconds"]
    is_killed = server.pod.spec["terminationGracePeriodSeconds"] < hook + seconds
    check(continues and not is_killed, f"a stream continues {seconds} seconds after SIGTERM")
