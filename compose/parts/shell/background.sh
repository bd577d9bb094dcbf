# shellcheck shell=bash
# Jobs that run beside a script. The script calls stop_background when it exits.

background_jobs=()

# Starts a command in a process group of its own, so that all of it can be stopped.
start_background() {
    set -m
    "$@" </dev/null &
    background_jobs+=("$!")
    set +m
}

# Waits for the jobs, and ignores their exit codes.
await_background() {
    ((${#background_jobs[@]} == 0)) || wait "${background_jobs[@]}" || true
    background_jobs=()
}

stop_background() {
    local job
    for job in "${background_jobs[@]}"; do kill -TERM -- "-$job" 2>/dev/null || true; done
}
