"""Compares the weights per GPU that aic reports with the parameters that vLLM allocates."""

import re
from typing import NamedTuple

import designs
from bundle import Bundle
from records import record
from validation import judge

from kit.namespaces import check, failures

TOLERANCE = 0.05


class Layout(NamedTuple):
    model: str
    tensor: int = 1
    pipeline: int = 1
    data: int = 1
    expert: int = 1

    def degrees(self):
        return {name: degree for name, degree in self._asdict().items() if name != "model" and degree > 1}

    def name(self):
        words = re.findall(r"^\w+|(?<=dtype = )\w+", self.model)
        return "-".join(words + [f"{name}{degree}" for name, degree in self.degrees().items()])

    def design(self, *fields):
        degrees = ", ".join(f"{name} = {degree}" for name, degree in self.degrees().items())
        gpus = self.tensor * self.pipeline * self.data
        return designs.server(self.model, gpus, ["context = 4096", f"parallel {{ {degrees} }}", *fields])


LAYOUTS = [
    Layout("llama_3_1_8b"),
    Layout("llama_3_1_8b", data=4),
    Layout("llama_3_1_8b", pipeline=3),
    Layout("llama_3_1_70b", tensor=4),
    Layout("llama_3_1_70b", tensor=16),
    Layout("llama_3_1_405b", tensor=8, pipeline=4),
    Layout("qwen2_5_7b", tensor=2, data=2),
    Layout("qwen3_8b", pipeline=4),
    Layout(designs.AWQ_14B, tensor=2),
    Layout(designs.AWQ_32B),
    Layout(designs.FP8_32B, tensor=2),
    Layout("mixtral_8x7b", tensor=4),
    Layout("mixtral_8x7b", data=4, expert=4),
    Layout("mixtral_8x7b", data=6, expert=6),
    Layout("qwen3_30b_a3b", data=4),
    Layout("qwen3_30b_a3b", data=4, expert=4),
    Layout("qwen3_30b_a3b", tensor=8, expert=8),
    Layout("qwen3_30b_a3b", pipeline=2, data=2, expert=2),
    Layout("qwen3_235b_a22b", data=8, expert=8),
    Layout("qwen3_235b_a22b", tensor=4, data=4, expert=16),
    Layout(designs.FP8_235B, data=8, expert=8),
    Layout("qwen3_coder_480b_a35b", tensor=2, data=16, expert=32),
    Layout("deepseek_r1", tensor=16),
    Layout("deepseek_r1", tensor=8, pipeline=2),
    Layout("deepseek_r1", data=16, expert=16),
    Layout("deepseek_r1", data=32, expert=32),
    Layout("deepseek_r1", tensor=8, data=2, expert=16),
    Layout("gpt_oss_20b"),
    Layout("gpt_oss_120b", tensor=2),
    Layout("gpt_oss_120b", tensor=8),
    Layout("gpt_oss_120b", data=8, expert=8),
]


def reported_gib(layout):
    """aic shows its calculation only for a model that does not fit."""
    bundle = Bundle(layout.design('args = ["--gpu-memory-utilization=0.01"]'))
    match = re.search(r"weights per GPU: ([\d.]+) ?GiB", str(bundle.diagnostics))
    assert match, bundle.diagnostics
    return float(match[1])


def compare(layout):
    bundle = Bundle(layout.design())
    results = judge(bundle)
    record("weights", layout.name(), bundle, results)
    if not results or "weights" not in results[0]:
        check(False, f"{layout.name()}: no model was built: {bundle.codes()} {results}")
        return

    allocated = results[0]["weights"] / (1 << 30)
    reported = reported_gib(layout)
    error = reported / allocated - 1
    check(abs(error) <= TOLERANCE, f"{layout.name()}: vLLM {allocated:.2f} GiB, aic {reported} GiB ({error:+.1%})")


def test():
    for layout in LAYOUTS:
        compare(layout)
    assert not failures, f"{len(failures)} checks failed"
