"""Measures all-reduce bandwidth with PyTorch, and prints it in the format of nccl-tests."""

import os
import time

import torch
import torch.distributed as dist

ITERATIONS = 20


def measure(size: int, device: str) -> tuple[float, int]:
    """Returns the seconds per all-reduce of `size` bytes, and the number of wrong elements."""
    data = torch.ones(size // 4, device=device)
    dist.all_reduce(data)
    wrong = int(torch.count_nonzero(data != dist.get_world_size()))
    data.zero_()
    dist.barrier()
    start = time.perf_counter()
    for _ in range(ITERATIONS):
        dist.all_reduce(data)
    data[0].item()  # Waits for the GPU.
    return (time.perf_counter() - start) / ITERATIONS, wrong


def main() -> None:
    local = int(os.environ["LOCAL_RANK"])
    if torch.cuda.is_available():
        torch.cuda.set_device(local)
        gpu = torch.cuda.get_device_properties(local)
        backend, device, name, largest = "nccl", "cuda", gpu.name, min(16 << 30, gpu.total_memory // 4)
    else:
        backend, device, name, largest = "gloo", "cpu", "CPU", 4 << 20
    dist.init_process_group(backend)
    ranks = dist.get_world_size()
    places = [""] * ranks
    dist.all_gather_object(places, f"Pid {os.getpid()} on {os.environ['NODE']} device {local} [0] {name}")

    def show(line: str) -> None:
        if dist.get_rank() == 0:
            print(line, flush=True)

    show("# Collective test starting: all_reduce_perf")
    show(f"# nThread 1 nGpus 1 maxBytes {largest} iters: {ITERATIONS}")
    for rank, place in enumerate(places):
        show(f"#  Rank {rank} {place}")
    size, rates = 1 << 20, []
    while size <= largest:
        seconds, wrong = measure(size, device)
        algorithm = size / seconds / 1e9
        rates.append(algorithm * 2 * (ranks - 1) / ranks)
        result = f"{seconds * 1e6:.1f} {algorithm:.2f} {rates[-1]:.2f} {wrong}"
        show(f"{size} {size // 4}  float  sum -1 {result} {result}")
        size *= 2
    show(f"# Avg bus bandwidth : {sum(rates) / len(rates):.2f}")
    dist.destroy_process_group()


main()
