"""Every fault of the table is named and cleared within 30 s, and planned work shows no error."""

import application
import application_faults
import health_faults as faults
import health_watch as watch
from container_images import save
from image_nodes import main, until
from releases import martlet, sh

LIMIT = 30


def test_faults_of_applications():
    faults.inject(faults.applications(), LIMIT, faults.assert_displays_agree)


def test_faults_of_machines():
    faults.inject(faults.machines(), LIMIT, faults.assert_metrics_are_valid)


def test_faults_of_the_cluster():
    faults.inject(faults.broken_route(), LIMIT)
    for make_round in (faults.partition, faults.quota, faults.quorum, faults.addresses, faults.crash):
        faults.inject(make_round(), LIMIT)


def test_a_webhook_that_was_down_is_told_afterwards():
    watch.await_no_problems(faults.TIMEOUT)
    known = len(watch.notices())
    watch.WEBHOOK_DOWN.touch()
    fault = faults.unit_fault("unit/brief.service", "", "brief.service", faults.WITHOUT_SECRET)
    fault.begin()
    until("the webhook is a problem", lambda: "503" in watch.in_cli().get("webhook", ""))
    assert "503" in martlet("webhook", "show", code=1).stderr
    fault.end()
    watch.WEBHOOK_DOWN.unlink()
    until("it is told", lambda: [notice["status"] for notice in watch.notices()[known:]] == ["firing", "resolved"])


def test_a_pull_in_progress_is_shown():
    image = "10.99.0.4:5009/web:1"
    sh("n4", "systemd-run -u silent ncat -kl 5009")
    martlet("unit", "start", "--no-block", save("slow.container", f"[Container]\nImage={image}\n"))
    for words in (["list"], ["status", "slow"], ["why", "slow"]):
        until(f"{words} shows it", lambda w=words: f"pulling {image}" in martlet("unit", *w, code=None).stdout)
    martlet("unit", "destroy", "--yes", "slow")
    sh("n4", "systemctl stop silent")


def test_planned_work_is_no_error():
    with watch.no_errors():
        faults.update_web()
        application_faults.roll_out(list(application.machines()))


def test_a_halted_rollout():
    faults.inject(faults.rollout(), LIMIT)
    application.verify()


main(__doc__, globals(), application.up)
