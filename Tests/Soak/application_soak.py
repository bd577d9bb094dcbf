"""The sample application goes through every fault, under its client's load, and keeps each acknowledged row."""

import application
import application_faults as faults
from image_nodes import main


def test_a_drain_of_each_machine():
    for name in application.machines():
        faults.drain(name)


def test_a_crash_of_the_databases_machine():
    faults.crash_database_machine(seconds=30)


def test_a_minute_in_which_the_database_cannot_start():
    faults.break_database(seconds=60)


def test_an_os_rollout():
    faults.roll_out(list(application.machines()))


def test_a_shutdown_of_the_whole_cluster():
    faults.stop_cluster("poweroff")


def test_a_power_cut_of_the_whole_cluster():
    faults.stop_cluster("crash")


def test_the_nightly_job_counts_every_row():
    application.run_report()
    application.verify()


main(__doc__, globals(), application.up)
