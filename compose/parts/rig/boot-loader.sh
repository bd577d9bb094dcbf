# shellcheck shell=bash
# What systemd-boot does with the entries of an ESP: ordering and boot counting.
# An entry on trial is named ID+LEFT.conf or ID+LEFT-DONE.conf.

readonly counted_entry='^(.*)\+([0-9]+)(-([0-9]+))?\.conf$'

# entry_value FILE KEY
entry_value() { tr -d '\r' <"$1" | sed -n "s/^$2[[:space:]]\+//p" | tail -n 1; }

has_tries_left() { [[ $1 =~ $counted_entry ]] && ((10#${BASH_REMATCH[2]} > 0)); }

is_bad() { [[ $1 =~ $counted_entry ]] && ! has_tries_left "$1"; }

# Prints the path of the entry of ESP $1 that boots. Entries whose program is missing do not count.
# Those without tries left come last; otherwise the order is by sort key, then highest version.
choose_entry() {
    local entry
    for entry in "$1"/loader/entries/*.conf; do
        [[ -f $entry && -f $1/$(entry_value "$entry" efi) ]] || continue
        printf '%s\t%s\t%s\t%s\n' "$(is_bad "$entry" && echo 1 || echo 0)" \
            "$(entry_value "$entry" sort-key)" "$(entry_value "$entry" version)" "$entry"
    done | LC_ALL=C sort -t $'\t' -k1,1n -k2,2 -k3,3Vr -k4,4Vr | sed -n '1s/.*\t//p'
}

# Counts one try of entry $1, if it is on trial, and prints its path afterwards.
count_try() {
    local entry=$1
    if [[ $entry =~ $counted_entry ]]; then
        local left=$((10#${BASH_REMATCH[2]})) tried=$((10#${BASH_REMATCH[4]:-0}))
        entry=${BASH_REMATCH[1]}+$((left > 0 ? left - 1 : 0))-$((tried + 1)).conf
        mv "$1" "$entry"
    fi
    printf '%s\n' "$entry"
}
