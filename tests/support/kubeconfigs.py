"""Kubeconfigs that use YAML's features, and what each selects.

tests/python checks Interrex against these tables, and tests/kubernetes checks client-go.
"""

import base64
import json
import textwrap

CLUSTER = "server: SERVER, certificate-authority: ca.pem"
BASES = "a: &a {namespace: first}\nb: &b {namespace: second, user: u}\n"


def config(context="namespace: shop", cluster=CLUSTER, user="token: mine", head="", tail=""):
    """`context` has lines in block style; the cluster and the user are in flow style."""
    return f"""{head}current-context: x
clusters:
- name: c
  cluster: {{{cluster}}}
users:
- name: u
  user: {{{user}}}
contexts:
- name: x
  context:
    cluster: c
    user: u
{textwrap.indent(context, "    ")}
{tail}"""


def plugin(fields, version="v1beta1"):
    return config(user=f"exec: {{apiVersion: client.authentication.k8s.io/{version}, {fields}}}")


def render(text, address, directory):
    """Fills in the server, and its CA in base64 on one line or on several."""
    encoding = "utf-16" if text.startswith("# UTF-16") else "utf-8"
    lines = base64.encodebytes((directory / "ca.pem").read_bytes()).decode()
    text = text.replace("CA_LINES", json.dumps(lines)).replace("CA_DATA", lines.replace("\n", ""))
    return text.replace("SERVER", address).encode(encoding)


JSON = {
    "current-context": "x",
    "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u", "namespace": "shop"}}],
    "clusters": [{"name": "c", "cluster": {"server": "SERVER", "insecure-skip-tls-verify": True}}],
    "users": [{"name": "u", "user": {"token": "mine", "exec": None}}],
}

# The text and its namespace. The token is "mine".
READ = {
    "plain": (config(), "shop"),
    "quotes": (config("'namespace': \"sh\\x6fp\""), "shop"),
    "comment": (config("# namespace: other\nnamespace: shop # or other"), "shop"),
    "literal block": (config("namespace: |-\n  shop"), "shop"),
    "folded block": (config("namespace: >-\n  shop"), "shop"),
    "next line": (config("namespace:\n  shop"), "shop"),
    "explicit key": (config("? namespace\n: shop"), "shop"),
    "alias": (config("namespace: *n", head="n: &n shop\n"), "shop"),
    "alias as key": (config("*k : shop", head="k: &k namespace\n"), "shop"),
    "anchor defined twice": (config("namespace: *n", head="a: &n other\nb: &n shop\n"), "shop"),
    "merge": (config("<<: *a", head=BASES), "first"),
    "inline merge": (config("<<: {namespace: shop}"), "shop"),
    "nested merge": (config("<<: *c", head=BASES + "c: &c {<<: *b}\n"), "second"),
    "list of merges": (config("<<: [*a, *b]", head=BASES), "first"),
    "two merges": (config("<<: *a\n<<: *b", head=BASES), "second"),
    "key below a merge": (config("<<: *a\nnamespace: shop", head=BASES), "shop"),
    "key above a merge": (config("namespace: shop\n<<: *a", head=BASES), "first"),
    "null below a merge": (config("<<: *a\nnamespace:", head=BASES), "default"),
    "tagged merge": (config("!!merge <<: *a", head=BASES), "first"),
    "quoted merge key": (config("'<<': *a", head=BASES), "default"),
    "merged user": (config(user="<<: *t", head="t: &t {token: mine}\n"), "shop"),
    "merged top level": ("<<:\n" + textwrap.indent(config(), "  "), "shop"),
    "repeated key": (config("namespace: other\nnamespace: shop"), "shop"),
    "repeated current-context": (config(head="current-context: other\n"), "shop"),
    "repeated list": (config(head="contexts: [{name: x, context: {namespace: no1}}]\n"), "shop"),
    "other case": (config("Namespace: shop"), "default"),
    **{
        f"null as {word!r}": (config(f"namespace: {word}"), "default")
        for word in ("", "~", "null", "Null", "NULL", "!!null ''", "''")
    },
    **{
        f"string {word}": (config(f"namespace: {word}"), word.split()[-1].strip("'"))
        for word in (
            "'null'",
            "!!str null",
            "'no'",
            "!!str 123",
            "2024-01-01",
            "1e",
            "0xg",
            "1e999",
        )
    },
    "binary": (config("namespace: !!binary c2hvcA=="), "shop"),
    **{
        f"insecure {word}": (
            config(cluster=f"server: SERVER, insecure-skip-tls-verify: {word}"),
            "shop",
        )
        for word in ("True", "yes", "ON", "y", "!!bool 'true'")
    },
    "secure": (config(cluster=CLUSTER + ", insecure-skip-tls-verify: No"), "shop"),
    "base64": (config(cluster="server: SERVER, certificate-authority-data: CA_DATA"), "shop"),
    "base64 lines": (
        config(cluster="server: SERVER, certificate-authority-data: CA_LINES"),
        "shop",
    ),
    "empty settings": (config(user="token: mine, as: '', as-groups: [], exec: ~"), "shop"),
    "markers": (config(head="%YAML 1.1\n---\n", tail="...\n"), "shop"),
    "second document": (config(tail="---\n" + config("namespace: other")), "shop"),
    "extensions": (config("namespace: shop\nextensions: [{name: e, extension: {1: [2]}}]"), "shop"),
    "CRLF": (config().replace("\n", "\r\n"), "shop"),
    "byte order mark": ("\ufeff" + config(), "shop"),
    "UTF-16": ("# UTF-16\n" + config(), "shop"),
    "JSON": (json.dumps(JSON), "shop"),
    "JSON with tabs": (json.dumps(JSON, indent="\t"), "shop"),
}

LAUGHS = "l0: &l0 [a]\n" + "".join(f"l{n + 1}: &l{n + 1} [{f'*l{n}, ' * 9}]\n" for n in range(12))

# The text, and words of the error. client-go refuses these too.
INVALID = {
    **{
        f"number {word}": (config(f"namespace: {word}"), "reads it as a number: put it in quotes")
        for word in ("123", "010", "1e3", "0x1f", "1_000", "-1.5")
    },
    "boolean": (config("namespace: no"), "namespace must be a string, but YAML reads it as a bool"),
    "list": (
        config("namespace: [shop]"),
        "namespace must be a string, but YAML reads it as a list",
    ),
    "mapping": (config("namespace: {name: shop}"), "reads it as a mapping"),
    "template": (config("namespace: {{ shop }}"), "line 13: a key is a list or a mapping"),
    "numeric token": (config(user="token: 20240101"), "token must be a string"),
    "quoted boolean": (
        config(cluster="server: SERVER, insecure-skip-tls-verify: 'true'"),
        "write true or false, without quotes",
    ),
    "user as a list": (config().replace("{token: mine}", "[{token: mine}]"), "user must be a map"),
    "repeated name": (config(tail="- {name: x, context: {cluster: c}}"), "two contexts are named"),
    "merge of a string": (config("<<: shop"), "<< needs a mapping"),
    "unknown alias": (config("namespace: *n"), "line 13: an alias has no anchor"),
    "cycle": (config(head="a: &a [*a]\n"), "an anchor contains itself"),
    "alias bomb": (config(head=LAUGHS), "with its aliases expanded"),
    "wrong tag": (config("namespace: !!int shop"), "does not fit"),
    "tab": (config().replace("    user", "\tuser"), "line 12"),
    "other kind": (config(head="kind: Secret\napiVersion: v1\n"), "kind must be Config"),
    "base64 of a file": ("YXBpVmVyc2lvbjogdjEK", "the file must be a mapping"),
    "two CAs": (config(cluster=CLUSTER + ", certificate-authority-data: CA_DATA"), "give either"),
    "CA and insecure": (config(cluster=CLUSTER + ", insecure-skip-tls-verify: yes"), "give either"),
    "groups": (config(user="token: mine, as-groups: [g]"), '"as-groups" is not supported'),
    "no command": (plugin("args: []"), "exec has no command"),
    "alpha plugin": (plugin("command: c", "v1alpha1"), "v1 or v1beta1"),
    "no mode": (plugin("command: c", "v1"), "needs interactiveMode"),
    "numeric argument": (plugin("command: c, args: [--port, 1]"), "an item of args must be a str"),
    "env as a mapping": (plugin("command: c, env: {A: b}"), "env must be a list"),
}

# Likewise, but client-go's loader accepts these.
UNSUPPORTED = {
    "private tag": (config("namespace: !vault shop"), "a tag is unknown"),
    "zero byte": (config('namespace: "shop\\0-test"'), "zero byte"),
    "line break": (config("namespace: |\n  shop"), "is not a valid namespace"),
    "token of two lines": (config(user='token: "mine\\nmore"'), "token must be one line"),
    "deep": (config(head=f"a: {'[' * 200}{']' * 200}\n"), "nested more than 100"),
    "merged impersonation": (config(user="<<: {as: admin}"), '"as" is not supported'),
    "terminal": (plugin("command: c, interactiveMode: Always"), "gets no terminal"),
}
