"""Reports of exits beside members of 0.7, for `compat.sh all`."""

import json
import time

from pods import Pod, sidecar_command

from .processes import until
from .releases import BUILDS, ROOT, WITH_GUARDS
from .stores import Redis

MEMBER = """
const [, tree, log, options] = process.argv;
const election = new (require(tree).Election)({ profile: 'steady', ...JSON.parse(options) });
const note = (kind) => fs.appendFileSync(log, `${kind}\\n`);
for (const kind of ['elected', 'message', 'error']) election.on(kind, () => note(kind));
election.start().then(() => note('started'));
"""


def test_an_old_member_is_reported_but_ignores_reports(stack, tmp_path):
    url = Redis(stack, tmp_path).url

    def events(label):
        return sorted((tmp_path / label).read_text().split())

    def member(label, tree, name, timeout):
        pod = stack.enter_context(Pod(tmp_path, int(url.rpartition(":")[2])))
        options = json.dumps({"name": name, "url": url, "timeout": timeout})
        (tmp_path / label).touch()
        pod.run(*sidecar_command(name, url))
        container = pod.run("node", "-e", MEMBER, tree, tmp_path / label, options)
        until(lambda: "started" in events(label) and pod.exit_watchers(), lambda: label)
        return container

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
