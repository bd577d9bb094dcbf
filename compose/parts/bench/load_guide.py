"""load_guide.py PAGE: runs each of the page's commands that a text block follows, and puts its output there."""

import pathlib
import re
import subprocess
import sys

BLOCKS = re.compile(r"(```sh\n([^`]+)```\n\n```text\n)[^`]*```")


def record(page: pathlib.Path) -> None:
    def with_output(block: re.Match[str]) -> str:
        command = block[2].strip()
        done = subprocess.run(
            command, shell=True, cwd=page.parent, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        print(f"$ {command}\n{done.stdout}", flush=True)
        if done.returncode != 0:
            sys.exit(f"'{command}' has failed, so '{page}' is unchanged. Try again on an idle machine.")
        return f"{block[1]}{done.stdout}```"

    page.write_text(BLOCKS.sub(with_output, page.read_text()))


if __name__ == "__main__":
    record(pathlib.Path(sys.argv[1]))
