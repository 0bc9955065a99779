"""When a k3s node restarts to renew its certificates. OpenSSL reads real certificates, and k3s is a mock."""

from machine import ROOT, Machine
from scenarios import AGENT, K3S_SERVER

from kit.bundle import build
from kit.runner import sh

CERTIFICATE = "/var/lib/rancher/k3s/agent/client-kubelet.crt"


def renewal():
    build("workstations")
    machine = Machine()
    machine.install("build")

    def restarts(setup, succeeds=True):
        machine.prepare(setup)
        run = machine.run("aic-rancher certificates k3s")
        assert (run.code == 0) == succeeds, run.output
        return any(call.startswith("systemctl restart") for call in run.calls)

    assert not restarts(K3S_SERVER) and not restarts(AGENT)
    assert restarts(AGENT + "mark expiring")
    assert restarts(K3S_SERVER + "mark expiring")
    assert "/world/lease-aic-certificates-agent" in machine.state() and "/world/lock" not in machine.state()

    assert not restarts(K3S_SERVER + "mark expiring down-c", succeeds=False)
    assert "2030-02-01" in machine.state()["/world/lease-aic-certificates-a"], "the alert needs the old expiry"
    assert not restarts(K3S_SERVER + "mark expiring; put /world/lock 'b 2030-01-01T00:00:00Z 1'", succeeds=False)

    # The mock does not renew a real certificate, and the script must notice that.
    real = machine.environment["REAL_PROGRAMS"] + " openssl date"
    for days, expected in ((91, "valid for 9"), (89, "has not renewed")):
        machine.prepare(AGENT)
        sh(
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "ed25519",
            "-nodes",
            "-subj",
            "/CN=a",
            "-days",
            str(days),
            "-keyout",
            "key",
            "-out",
            f"{ROOT}{CERTIFICATE}",
        )
        output = machine.run("aic-rancher certificates k3s", REAL_PROGRAMS=real).output
        assert expected in output, output


TESTS = {"certificates": renewal}
