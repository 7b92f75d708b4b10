"""The manifest for peers://, as a real API server judges it. No kubelet runs its pods."""

import re

from .namespace import ROOT


def test_the_api_server_accepts_every_field(place):
    created = {}
    for manifest in (ROOT / "examples/statefulset/peers.yaml").read_text().split("---\n"):
        version, kind = re.search(r"apiVersion: (.*)\nkind: (.*)", manifest).groups()
        path = place.path(version, f"{kind.lower()}s?fieldValidation=Strict")
        created[kind] = place.server.do("POST", path, manifest)["spec"]
    assert created["Service"]["publishNotReadyAddresses"]
    assert created["StatefulSet"]["podManagementPolicy"] == "Parallel"
    assert created["PodDisruptionBudget"]["selector"] == created["StatefulSet"]["selector"]
    (claim,) = created["StatefulSet"]["volumeClaimTemplates"]
    (container,) = created["StatefulSet"]["template"]["spec"]["containers"]
    (mount,) = container["volumeMounts"]
    assert mount["name"] == claim["metadata"]["name"]
    assert container["env"][-1]["value"].endswith(f"&dir={mount['mountPath']}")
