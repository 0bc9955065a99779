"""Uses a layer as its user would: with the first page, the GPU Operator's chart and another installer's kubelet."""

import drop_in
import first_page
import gpu_chart
import shared_queue

from kit.runner import main

main(first_page.TESTS | shared_queue.TESTS | gpu_chart.TESTS | drop_in.TESTS)
