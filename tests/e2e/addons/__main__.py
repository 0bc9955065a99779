"""Runs the add-ons for alerts, autoscaling, the pod network, certificates and jobs with the bundle's configuration."""

import acme
import calico
import helmfile
import notifications
import replicas
import scaling
import schedulers

from kit.runner import main

GROUPS = {
    "alerts": notifications.TESTS,
    "replicas": replicas.TESTS,
    "scaling": scaling.TESTS,
    "calico": calico.TESTS,
    "acme": acme.TESTS,
    "helmfile": helmfile.TESTS,
    "reinstall": schedulers.TESTS,
}

main({f"{group}-{name}": test for group, tests in GROUPS.items() for name, test in tests.items()})
