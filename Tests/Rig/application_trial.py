"""The sample application keeps its rows through faults of the database's machine. The soak has the long form."""

import application
import application_faults as faults
from image_nodes import main


def test_a_crash_of_the_databases_machine():
    faults.crash_database_machine(seconds=5)


def test_a_drain_of_the_databases_machine():
    faults.drain(faults.database_machine())


def test_an_os_rollout_to_the_databases_machine():
    faults.roll_out([faults.database_machine()])


def test_the_nightly_job_counts_every_row():
    application.run_report()
    application.verify()


if __name__ == "__main__":
    main(__doc__, globals(), application.up)
