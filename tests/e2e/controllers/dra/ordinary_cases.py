"""The result that the first line of each design in `ordinary` asks for."""

from dra import commands, published
from dra.allocations import expect, roots
from jobs import observe

from kit.bundle import edit
from kit.runner import aic


def has_rails_of_its_gpus(pod):
    return roots(pod, published.GPUS) == roots(pod, published.PORTS)


def roce():
    commands.install()
    expect("train", pods=2, gpus=8, rails=8)
    assert all(map(has_rails_of_its_gpus, expect("sweep", pods=4, gpus=2, rails=2)))


def two_teams():
    commands.install()
    expect("tune", pods=1, gpus=8)
    expect("embed", pods=4, gpus=1)
    expect("score", pods=4, gpus=1)


def large_model():
    commands.install()
    expect("large", pods=2, gpus=8, rails=8)
    assert all(map(has_rails_of_its_gpus, expect("small", pods=1, gpus=4, rails=4)))


def nvlink_jobs():
    commands.install()
    expect("pretrain", pods=8, gpus=4, rails=4, channels=1)
    expect("debug", pods=2, gpus=4, rails=4, channels=1)


def more_replicas():
    aic("lock")
    commands.install()
    expect("index", pods=1, gpus=2)
    job, servers = observe.uids("index"), observe.uids("chat")

    edit("replicas = 2", "replicas = 3")
    commands.roll_out()
    expect("chat", pods=3, gpus=1)
    assert servers < observe.uids("chat")

    edit("gpus = 1", "gpus = 2")
    commands.roll_out()
    expect("chat", pods=3, gpus=2)
    assert observe.uids("index") == job


CASES = {
    "large-model": large_model,
    "more-replicas": more_replicas,
    "nvlink-jobs": nvlink_jobs,
    "roce": roce,
    "two-teams": two_teams,
}
