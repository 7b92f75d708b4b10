"""Reports of exits beside members of 0.7 and 0.8, for `compat.sh all`."""

import json
import time

import pytest
from pods import Pod, sidecar_command

from .processes import until
from .releases import BUILDS, ROOT, WITH_EXITS, WITH_GUARDS
from .stores import Redis

MEMBER = """
const [, tree, log, options] = process.argv;
const election = new (require(tree).Election)({ profile: 'steady', ...JSON.parse(options) });
const note = (kind) => fs.appendFileSync(log, `${kind}\\n`);
for (const kind of ['elected', 'message', 'error']) election.on(kind, () => note(kind));
election.start().then(() => note('started'));
"""


class Pods:
    """Members in a pod each, beside a sidecar."""

    def __init__(self, stack, folder):
        self._stack, self._folder, self._url = stack, folder, Redis(stack, folder).url

    def events(self, label):
        return sorted((self._folder / label).read_text().split())

    def member(self, label, tree, name, timeout, sidecar=ROOT):
        pod = self._stack.enter_context(Pod(self._folder, int(self._url.rpartition(":")[2])))
        options = json.dumps({"name": name, "url": self._url, "timeout": timeout})
        (self._folder / label).touch()
        command = sidecar_command(name, self._url)
        pod.run(*(str(it).replace(str(ROOT), str(sidecar)) for it in command))
        container = pod.run("node", "-e", MEMBER, tree, self._folder / label, options)
        until(lambda: "started" in self.events(label) and pod.exit_watchers(), lambda: label)
        return container


@pytest.mark.parametrize("sidecar", ["0.8", "new"])
@pytest.mark.parametrize("step", [1, -1], ids=["upgrade", "rollback"])
def test_reports_pass_between_the_versions(stack, tmp_path, step, sidecar):
    trees, pods = {"0.8": BUILDS / WITH_EXITS, "new": ROOT}, Pods(stack, tmp_path)
    first, second = [*trees.values()][::step]
    victim = pods.member("victim", first, "shop", 600_000, trees[sidecar])
    pods.member("standby", second, "shop", 600_000, second)
    assert pods.events("standby") == ["started"]
    victim.kill()
    until(lambda: pods.events("standby") == ["elected", "started"], lambda: pods.events("standby"))


def test_a_member_of_0_7_is_reported_but_ignores_reports(stack, tmp_path):
    pods = Pods(stack, tmp_path)
    member, events = pods.member, pods.events

    victim = member("old victim", BUILDS / WITH_GUARDS, "upgrade", 600_000)
    member("new standby", ROOT, "upgrade", 600_000)
    victim.kill()
    until(lambda: "elected" in events("new standby"), lambda: "no report")

    victim = member("new victim", ROOT, "rollback", 15_000)
    member("old standby", BUILDS / WITH_GUARDS, "rollback", 15_000)
    victim.kill()
    time.sleep(4)
    assert events("old standby") == ["started"]
    until(lambda: events("old standby") == ["elected", "started"], lambda: events("old standby"))
