# shellcheck shell=bash
# What systemd-boot does with the entries of an ESP: ordering and boot counting.
# An entry on trial is named ID+LEFT.conf or ID+LEFT-DONE.conf.

readonly counted_entry='^(.*)\+([0-9]+)(-([0-9]+))?\.conf$'

# entry_value FILE KEY
entry_value() { tr -d '\r' <"$1" | sed -n "s/^$2[ \t]\+//p" | tail -n 1; }

# The kernel image that entry $1 starts. With both keys, the result names no file: systemd-boot discards such an entry.
entry_program() { echo "$(entry_value "$1" linux)$(entry_value "$1" efi)"; }

# is_counted ESP ENTRY: after version 257, systemd-boot does not count an entry with the key 'efi'.
is_counted() {
    [[ -n $(entry_value "$2" linux) ]] ||
        (($(LC_ALL=C grep -aoP -m 1 'LoaderInfo: systemd-boot \K\d+' "$1/EFI/BOOT/BOOTX64.EFI" || echo 0) <= 257))
}

has_tries_left() { [[ $1 =~ $counted_entry ]] && ((10#${BASH_REMATCH[2]} > 0)); }

is_bad() { [[ $1 =~ $counted_entry ]] && ! has_tries_left "$1"; }

# Prints the path of the entry of ESP $1 that boots. Entries whose program is missing do not count.
# Those without tries left come last; otherwise the order is by sort key, then highest version.
choose_entry() {
    local entry
    for entry in "$1"/loader/entries/*.conf; do
        [[ -f $entry && -f $1/$(entry_program "$entry") ]] || continue
        printf '%s\t%s\t%s\t%s\n' "$(is_bad "$entry" && echo 1 || echo 0)" \
            "$(entry_value "$entry" sort-key)" "$(entry_value "$entry" version)" "$entry"
    done | LC_ALL=C sort -t $'\t' -k1,1n -k2,2 -k3,3Vr -k4,4Vr | sed -n '1s/.*\t//p'
}

# count_try ESP ENTRY: counts one try, if the entry is on trial, and prints its path afterwards.
count_try() {
    local entry=$2
    if is_counted "$1" "$entry" && [[ $entry =~ $counted_entry ]]; then
        local left=$((10#${BASH_REMATCH[2]})) tried=$((10#${BASH_REMATCH[4]:-0}))
        entry=${BASH_REMATCH[1]}+$((left > 0 ? left - 1 : 0))-$((tried + 1)).conf
        mv "$2" "$entry"
    fi
    printf '%s\n' "$entry"
}
