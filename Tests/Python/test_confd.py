#!/usr/bin/env python3
"""confd's resources and templates, in `martlet template render` and in the templates service.

usage: test_confd.py PROGRAMS
"""

import os
import subprocess

from harness import until
from isolated_host import CASES, main


def write(path, text, encoding="utf-8"):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(text.encode(encoding))
    return path


def read(path):
    return path.read_text() if path.exists() else None


def resource(root, name, template, *settings):
    write(root / "templates" / f"{name}.tmpl", template)
    lines = ["[template]", f'src = "{name}.tmpl"', f'dest = "{root}/{name}.out"', *settings]
    return write(root / "conf.d" / f"{name}.toml", "\n".join(lines))


def test_sample_files(host):
    host.martlet("keys", "set", "/shop/tills/a", "192.0.2.1")
    assert host.martlet("template", "render", CASES / "tills.toml") == "a\n"
    assert host.martlet("template", "render", CASES / "built-key.conf") == "192.0.2.1\n"


def test_the_service_keeps_a_confd_directory_up_to_date(host):
    root = host.folder / "confd"
    host.martlet("keys", "set", "/live/app/up/a", "v2")
    host.martlet("store", "put", "/live/app/up/b", "v3")
    resource(root, "app", '{{join (getvs "/app/up/*") ","}}', 'prefix = "live/"', 'keys = ["app/", "/app/up"]',
             'mode = "0640"', f"uid = {os.geteuid()}", 'group = "root"', 'check_cmd = "! grep -q bad {{ .src }}"',
             f"reload_cmd = 'cp {root}/app.out {root}/reloaded'")
    resource(root, "sub/mounted", "new")
    (root / "sub").mkdir()
    mounted = write(root / "sub/mounted.out", "")
    subprocess.run(["mount", "--bind", write(root / "outside", "the old text"), mounted], check=True)
    write(root / "conf.d/broken.toml", "[template]\nmode = 0644\n")
    try:
        with host.discovery("--templates", root) as log:
            until("it is rendered and reloaded", lambda: read(root / "reloaded") == "v2,v3")
            assert (root / "app.out").stat().st_mode & 0o777 == 0o640
            assert "broken.toml:2: invalid value '0644'" in log()
            until("a mount point is overwritten", lambda: read(root / "outside") == "new")
            host.martlet("keys", "set", "/live/app/up/c", "bad")
            until("the check refuses it", lambda: "keeping the old file" in log())
            assert read(root / "app.out") == "v2,v3"
            host.martlet("keys", "set", "/live/app/up/c", "a")
            until("it follows the keys", lambda: read(root / "reloaded") == "a,v2,v3")
    finally:
        subprocess.run(["umount", mounted], check=True)
    write(root / "confd.toml", 'backend = "etcdv3"\nprefix = "/live"\n')
    assert host.martlet("template", "render", root / "conf.d/app.toml") == "v3"


def test_lookups_use_the_resolver_of_the_machine(host):
    root = host.folder / "lookups"
    os.environ["TOWN"] = "Exampleton"
    file = resource(root, "dns", """{{lookupIP "db.sky.test"}} {{getenv "TOWN"}} {{fileExists "/"}} """
                    """{{range lookupSRV "pg" "tcp" "sky.test"}}{{.Target}}:{{.Port}}{{end}} """
                    "{{gt datetime.Year 2000}}")
    expected = "[192.0.2.5] Exampleton true db.sky.test.:5432 true"
    with host.discovery("--skydns-domain", "sky.test"):
        host.keys("PUT", "/skydns/test/sky/db", value='{"host":"192.0.2.5"}')
        host.keys("PUT", "/skydns/test/sky/_tcp/_pg", value='{"host":"db.sky.test","port":5432}')
        until("the CLI renders it", lambda: host.martlet("template", "render", file) == expected)
        with host.discovery("--templates", root):
            until("the service renders it", lambda: read(root / "dns.out") == expected)


def test_files_from_other_editors_and_control_characters(host):
    root = host.folder / "editors"
    file = resource(root, "a", "")
    text = file.read_text().replace("\n", "\r\n")
    for encoding in ("utf-8-sig", "utf-16"):
        write(file, text, encoding)
        write(root / "templates/a.tmpl", "{{if true -}}\r\né\x1b\r\n{{end}}", encoding)
        assert host.martlet("template", "render", file) == "é\x1b\r\n"
    assert "+é\\x1b\\x0d\n" in host.martlet("template", "render", file, "--diff")
    write(root / "templates/a.tmpl", '{{getv "/\x1b"}}')
    assert "key '/\\x1b' not found" in host.martlet("template", "render", file, code=1)
    conf = write(root / "a.conf", text)
    assert "this is a confd resource" in host.martlet("template", "render", conf, code=1)


main(globals())
