# shellcheck shell=bash

# fail TEXT…: ends the script with one line for the operator. The builder copies it to its file 'error'.
fail() {
    echo "error: $*" >&2
    exit "${failure_code:-1}"
}
