"""A stand-in for Nebraska's rules, for one client of an application that is not Flatcar.

The rules are those of updates.go, events.go and omaha.go in the backend of flatcar/nebraska.
FOLDER/nebraska.json has the `version`, `url` and `name` of the package. It may have a `refusal`, which is answered in
place of a grant, and a list of `lost` events. FOLDER/states logs each change of the client's state.
"""

import json
import re
from xml.etree import ElementTree

BUSY = ("downloading", "downloaded", "installed")
AFTER = {"13/1": "downloading", "14/1": "downloaded", "800/1": "installed", "3/1": "complete", "3/2": "complete"}
OFFER = """<updatecheck status="ok"><urls><url codebase="{url}"/></urls><manifest version="{version}">
<packages><package name="{name}" hash="" size="0" required="true"/></packages><actions/></manifest></updatecheck>"""


def semantic(version):
    match = re.fullmatch(r"(\d+)\.(\d+)\.(\d+)(-[0-9A-Za-z.-]+)?", version)
    return match and (*map(int, match.groups()[:3]), not match[4], match[4])


class Nebraska:
    def __init__(self, folder):
        self.folder, self.state, self.has_ended_one, self.is_disabled = folder, None, False, False

    def enter(self, state):
        if state != self.state:
            with (self.folder / "states").open("a") as log:
                print(state, file=log)
        self.state = state

    def record(self, event):
        """The group's updates are disabled when its first attempt fails."""
        if self.state in ("granted", *BUSY):
            self.enter("error" if event.endswith("/0") else AFTER[event])
            self.is_disabled |= self.state == "error" and not self.has_ended_one
            self.has_ended_one |= self.state in ("error", "complete")

    def check(self, version, settings):
        """Returns the status of the <app>, and its <updatecheck>."""
        if not semantic(version):
            refusal = "instanceRegistrationFailed"
        elif self.state in BUSY:
            refusal = "updateInProgressOnInstance"
        elif semantic(version) >= semantic(settings["version"]):
            return "ok", '<updatecheck status="noupdate"/>'
        else:
            refusal = "updatesDisabled" if self.is_disabled else settings.get("refusal")
        if refusal:
            return f"error-{refusal}", '<updatecheck status="error-internal"/>'
        self.enter("granted")
        return "ok", OFFER.format(**settings)

    def answer(self, request):
        settings = json.loads((self.folder / "nebraska.json").read_text())
        app = ElementTree.fromstring(request).find("app")
        for event in ("{eventtype}/{eventresult}".format(**each.attrib) for each in app.findall("event")):
            if event not in settings.get("lost", ()):
                self.record(event)
        status, inner = ("ok", "") if app.find("updatecheck") is None else self.check(app.get("version"), settings)
        return f'<response protocol="3.0" server="nebraska"><app status="{status}">{inner}</app></response>'.encode()
