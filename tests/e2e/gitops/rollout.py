"""Runs the script of `aic rollout`, and pushes the bundle when the script asks for it."""

import os
import subprocess

from programs import STATE

from kit.runner import aic

QUESTION = "[y/N] "


def follow(delivery):
    """Confirms all other work by hand without doing it. Returns the number of pushes."""
    script = STATE / "rollout.sh"
    script.write_text(aic("rollout", "build", "--script"))
    aic("build")

    streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    process = subprocess.Popen(["sh", script, "--yes"], text=True, **streams)
    pushes = 0
    while (text := read_question(process)).endswith(QUESTION):
        if "By hand: push the bundle" in text:
            delivery.push("Follow the rollout")
            delivery.settle()
            pushes += 1
        print("y", file=process.stdin, flush=True)

    assert process.wait() == 0, text
    return pushes


def read_question(process):
    """Returns the output up to the next question, or up to the end."""
    text = ""
    while not text.endswith(QUESTION) and (character := process.stdout.read(1)):
        text += character

    if "VERBOSE" in os.environ:
        print(text, flush=True)
    return text
