import sys
import time
import urllib.request

GAUGES = ("vllm:num_requests_running", "vllm:num_requests_waiting")
direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))

time.sleep(10)
while True:
    lines = direct.open(sys.argv[1]).read().decode().splitlines()
    counts = [float(line.split()[-1]) for line in lines if line.startswith(GAUGES)]
    if counts and not any(counts):
        break
    time.sleep(2)
