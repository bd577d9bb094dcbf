#!/bin/sh
# Runs the server as the user redis. Options alone are the server's.
set -eu

[ "${1#-}" = "$1" ] || set -- redis-server "$@"
[ "$1" = redis-server ] || exec "$@"
chown -R redis .
exec gosu redis "$@" --protected-mode no
