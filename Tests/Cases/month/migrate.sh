#!/bin/sh
# Refuses a database with a revision that this release does not know, as several migration tools do.
have=$(redis-cli -h db get revision) || exit 1
if [ "${have:-0}" -gt "$RELEASE" ]; then
    echo "Can't locate revision identified by '$have'"
    exit 1
fi
redis-cli -h db set revision "$RELEASE"
echo "migrated to $RELEASE"
