"""Uses a layer as its user would: with apply.sh, rollouts, the GPU Operator's chart and another installer's kubelet."""

import day_two
import drop_in
import first_page
import gpu_chart
import shared_queue
import takeover
import used_site

from kit.runner import main

MODULES = [first_page, used_site, day_two, takeover, shared_queue, gpu_chart, drop_in]
main({name: test for module in MODULES for name, test in module.TESTS.items()})
