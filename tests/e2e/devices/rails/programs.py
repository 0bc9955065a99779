"""Runs the program of a pod's first container, with the container's arguments and variables."""

import re

from kit import api

# The programs share the lab's loopback interface, so their default ports would conflict.
NO_LISTENERS = ["--metrics-bind-address=0", "--health-probe-bind-address=0"]


class Program:
    def __init__(self, root, command, variables):
        self.name = command[0]
        self.log = root.path(f"/var/log/{self.name}.log")
        with self.log.open("w") as output:
            self.process = root.start(command, variables, output)

    def output(self):
        return self.log.read_text()

    def assert_running(self):
        assert self.process.poll() is None, f"{self.name} has exited: {self.output()[-1500:]}"

    def stop(self):
        self.process.terminate()
        self.process.wait()


def container(pod):
    return pod["spec"]["containers"][0]


def image_name(pod):
    return re.split("[:@]", container(pod)["image"].split("/")[-1])[0]


def environment(pod):
    def value(variable):
        if "valueFrom" not in variable:
            return variable.get("value", "")
        section, key = variable["valueFrom"]["fieldRef"]["fieldPath"].split(".")
        return pod[section][key]

    return {variable["name"]: value(variable) for variable in container(pod).get("env", [])}


def arguments(pod):
    variables = environment(pod)
    return [re.sub(r"\$\((\w+)\)", lambda match: variables[match[1]], text) for text in container(pod).get("args", [])]


def config_files(pod):
    """Maps the paths of the container's ConfigMap files to their text."""
    volumes = {volume["name"]: volume for volume in pod["spec"]["volumes"]}
    files = {}
    for mount in container(pod)["volumeMounts"]:
        if source := volumes[mount["name"]].get("configMap"):
            path = api.path("v1", "ConfigMap", pod["metadata"]["namespace"], source["name"])
            data = api.call("GET", path, codes=(200, 404)).get("data", {})
            files |= {f"{mount['mountPath']}/{key}": text for key, text in data.items()}
    return files
