"""Manifests of Kubernetes against its published schemas: those of the corpus, and what the CLI makes of them.

    manifests.py MARTLET CORPUS WORK

Each file of CORPUS becomes units ('martlet unit import --output-dir') and manifests again ('martlet unit export'). Units that
Kubernetes has no word for are exported, too, as '--host-systemd' has them.
"""
import pathlib
import subprocess
import sys

import kubernetes_validate
import yaml

PLAIN = {
    "web.service": "[Service]\nExecStart=/usr/bin/web --port 80\n\n[X-Martlet]\nMemory=64M\nMachineMetadata=disk=ssd\n",
    "worker@.service": "[Service]\nExecStart=/usr/bin/worker %i\n\n[X-Martlet]\nCount=3\n",
    "logs.service": "[Service]\nExecStart=/usr/bin/logs\n\n[X-Martlet]\nGlobal=yes\n",
    "clean.timer": "[Timer]\nOnCalendar=daily\n",
}


def check(name, text):
    """The number of manifests in it; fails by what the schema says of the first that is wrong."""
    documents = [document for document in yaml.safe_load_all(text) if document]
    for document in documents:
        try:
            kubernetes_validate.validate(document, "1.30", strict=True)
        except kubernetes_validate.ValidationError as error:
            place = ".".join(str(part) for part in error.path)
            sys.exit(f"{name}: {document['kind']} '{document['metadata']['name']}': {place}: {error.message}")
    return len(documents)


def martlet(program, *words):
    return subprocess.run([program, "unit", *words], check=True, stdout=subprocess.PIPE).stdout


def main(program, corpus, work):
    count = 0
    for file in sorted(pathlib.Path(corpus).glob("*.yaml")):
        own = check(file.name, file.read_bytes())
        folder = pathlib.Path(work, file.stem)
        martlet(program, "import", "-f", str(file), "--output-dir", str(folder))
        made = check(f"{file.name}, exported", martlet(program, "export", "kubernetes", "-f", str(folder)))
        assert made == own, f"{file.name}: {own} manifests became {made}"
        count += own + made
    folder = pathlib.Path(work, "plain")
    folder.mkdir()
    for name, text in PLAIN.items():
        (folder / name).write_text(text)
    made = check("units of no container", martlet(program, "export", "kubernetes", "--host-systemd", "-f", str(folder)))
    assert made == len(PLAIN)
    print(f"{count + made} manifests are as the schemas want them")


if __name__ == "__main__":
    main(*sys.argv[1:])
