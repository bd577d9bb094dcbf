# shellcheck shell=bash
# The order in which compose/check and compose/soak run their stages. Needs runner.sh and background.sh.
#
# Work that only computes must not take a processor from tests that depend on timing.
# A comment line schedules a stage:
#   "# schedule: first"            nothing later runs if it fails
#   "# schedule: second"           then, one at a time; the next three get the processor time that these leave
#   "# schedule: early"            at once; only for stages that load cannot fail, as are the next two
#   "# schedule: before compute"   at once; the compute stages do not run if it fails
#   "# schedule: compute"          after that, one for each processor
#   "# schedule: waiting"          then, three at a time; for stages that leave most of a processor idle
# The stages without such a line run last, one at a time, and have the machine to themselves.

# Unlike a nice value, this policy also holds for threads that set their own priority.
readonly when_idle=(chrt --idle 0)

# run_scheduled PLACE [WRAPPER …]: runs the stages with that schedule that no other lane has taken.
# The place "any" stands for every schedule.
run_scheduled() {
    local place=$1 file schedule
    shift
    for file in "${selected[@]}"; do
        schedule=$(sed -n 's/^# schedule: //p' "$file")
        [[ $place == any || $schedule == "$place" ]] || continue
        mkdir "$MARTLET_RUN/$(stage_name "$file").taken" 2>/dev/null || continue
        run_stage "$file" "$@"
        [[ $schedule != first && $schedule != before* ]] || stage_passed "$file" || return 1
    done
}

run_compute_stages() {
    local lane
    run_scheduled "before compute" "${when_idle[@]}" || return
    for ((lane = 0; lane < $(nproc); lane++)); do run_scheduled compute "${when_idle[@]}" & done
    wait
}

# Runs what follows the first stages. A stage that a background job did not finish is reported by end_run.
run_later_stages() {
    local lane shares_machine=yes
    start_background run_scheduled second
    start_background run_scheduled early "${when_idle[@]}"
    start_background run_compute_stages
    await_background
    for lane in 1 2 3; do start_background run_scheduled waiting; done
    await_background
    shares_machine=""
    run_scheduled ""
}
