"""Reports of exits beside the previous release, for `compat.sh all`."""

import json

import pytest
from pods import Pod, sidecar_command

from .processes import until
from .releases import ROOT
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


@pytest.mark.parametrize("sidecar", ["old", "new"])
@pytest.mark.parametrize("step", [1, -1], ids=["upgrade", "rollback"])
def test_reports_pass_between_the_versions(old_tree, stack, tmp_path, step, sidecar):
    trees, pods = {"old": old_tree, "new": ROOT}, Pods(stack, tmp_path)
    first, second = [*trees.values()][::step]
    victim = pods.member("victim", first, "shop", 600_000, trees[sidecar])
    pods.member("standby", second, "shop", 600_000, second)
    assert pods.events("standby") == ["started"]
    victim.kill()
    until(lambda: pods.events("standby") == ["elected", "started"], lambda: pods.events("standby"))
