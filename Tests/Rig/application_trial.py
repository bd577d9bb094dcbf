"""The sample application keeps its rows through faults, and the faults are reported. The soak has the long forms."""

import application
import application_faults as faults
import health_faults
import health_watch
from image_nodes import main


def test_faults_of_applications_are_reported():
    health_faults.inject(health_faults.applications(), meanwhile=health_faults.assert_displays_agree)


def test_faults_of_machines_are_reported():
    health_faults.inject(health_faults.machines(), meanwhile=health_faults.assert_metrics_are_valid)


def test_a_crash_of_the_databases_machine():
    faults.crash_database_machine(seconds=5)


def test_a_drain_of_the_databases_machine():
    faults.drain(faults.database_machine())


def test_an_os_rollout_to_the_databases_machine():
    with health_watch.no_errors():
        faults.roll_out([faults.database_machine()])


def test_the_nightly_job_counts_every_row():
    application.run_report()
    application.verify()


if __name__ == "__main__":
    main(__doc__, globals(), application.up)
