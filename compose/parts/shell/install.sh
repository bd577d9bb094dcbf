# shellcheck shell=bash
# Installs missing packages and finds the Swift toolchain. Sources build.sh, which needs both.

# shellcheck source-path=SCRIPTDIR source=build.sh
source "$root/compose/parts/shell/build.sh"

# The names in the sections of compose/packages that are given.
package_names() {
    local line section="" wanted=" $* "
    while read -r line; do
        case $line in
        "" | \#*) ;;
        \[*\])
            section=${line#\[}
            section=${section%\]}
            ;;
        *) [[ $wanted != *" $section "* ]] || printf '%s\n' "$line" ;;
        esac
    done <"$root/compose/packages"
}

is_installed() { [[ $(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null) == installed ]]; }

# Of packages that stand for one another, "a|b", one is enough: the first that this Debian has.
missing_packages() {
    local line name
    package_names "$@" | while read -r line; do
        for name in ${line//|/ }; do ! is_installed "$name" || continue 2; done
        # A question to apt can take a second, so the last name is taken without one.
        for name in ${line//|/ }; do
            [[ $name == "${line##*|}" ]] || ! apt-cache show "$name" >/dev/null 2>&1 || break
        done
        printf '%s\n' "$name"
    done | sort -u
}

# Runs a command as root: directly, or through sudo.
as_root() {
    if ((EUID == 0)); then
        "$@"
    else
        sudo "$@"
    fi
}

# Runs apt-get as root, without questions.
apt_get() { as_root env DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=300 "$@"; }

update_package_lists() {
    local log=$state/apt.log
    apt_get update >"$log" 2>&1 || fail "cannot fetch the package lists: $(tail -n 1 "$log"). Full log: '$log'."
}

# Container images come without package lists, also when they have every package.
require_package_lists() { [[ -n $(apt-get indextargets) ]] || update_package_lists; }

# Installs the packages of the given sections that are missing.
install_packages() {
    have dpkg-query || fail "'dpkg-query' is missing. This script needs Debian 12."
    local missing
    mapfile -t missing < <(missing_packages "$@")
    ((${#missing[@]} == 0)) && return
    ((EUID == 0)) || have sudo ||
        fail "cannot install missing packages without root or sudo. As root, run:" \
            "apt-get install ${missing[*]}"
    say "installing ${missing[*]}"
    # Package.swift looks at what is installed, and swift remembers what it said.
    [[ " $* " != *" build "* ]] || rm -rf "${XDG_CACHE_HOME:-$HOME/.cache}/org.swift.swiftpm/manifests"
    local log=$state/apt.log
    # The package would start a registry on all of this host's addresses; the tests start their own.
    if [[ " ${missing[*]} " == *" docker-registry "* && -d /run/systemd/system ]]; then
        as_root systemctl --quiet mask docker-registry.service
    fi
    apt_get install --no-install-recommends "${missing[@]}" >"$log" 2>&1 && return
    say "the package lists may be out of date: running 'apt-get update'"
    update_package_lists
    mapfile -t missing < <(missing_packages "$@")
    apt_get install --no-install-recommends "${missing[@]}" >>"$log" 2>&1 ||
        fail "cannot install ${missing[*]}: $(tail -n 1 "$log"). Full log: '$log'."
}

# The quick tier of the check needs no browser.
install_test_packages() { install_packages check registry ${MARTLET_ALL:+browser}; }

# Puts a Swift 6 toolchain on PATH or says what to install.
find_swift() {
    local candidate
    if ! have swift; then
        for candidate in /opt/swift/usr/bin "$HOME/.local/share/swiftly/bin" /usr/local/swift/usr/bin; do
            [[ -x $candidate/swift ]] && PATH=$candidate:$PATH && break
        done
    fi
    have swift || fail "no Swift toolchain found. Install Swift 6.3 or newer for Debian 12:" \
        "get swiftly from https://www.swift.org/install/linux/ and run" \
        "'swiftly install latest', then try again."
    local version
    version=$(swift --version 2>/dev/null | grep -oE 'Swift version [0-9]+\.[0-9]+' | head -n 1)
    version=${version##* }
    local major=${version%%.*} minor=${version##*.}
    ((${major:-0} > 6 || (${major:-0} == 6 && ${minor:-0} >= 3))) ||
        fail "'$(command -v swift)' is version '${version:-unknown}'; 6.3 or newer is required." \
            "Run 'swiftly install latest' (https://www.swift.org/install/linux/)."
}

# install_python_packages VENV PACKAGE …: makes the virtual environment $state/VENV if it is missing, and
# installs the versions of compose/python/constraints.txt. Logs to $state/VENV.log.
install_python_packages() {
    local folder=$state/$1 constraints=$root/compose/python/constraints.txt name pin missing=()
    shift
    for name in "$@"; do
        pin=$(grep "^$name==" "$constraints") || fail "'$name' has no version in '$constraints'."
        compgen -G "$folder/lib/*/site-packages/${name//-/_}-${pin#*==}.dist-info" >/dev/null || missing+=("$pin")
    done
    ((${#missing[@]} > 0)) || return 0
    say "installing ${missing[*]} into '$folder'"
    {
        { "$folder/bin/python" -m pip --version || python3 -m venv --clear "$folder"; } &&
            "$folder/bin/python" -m pip install --quiet --constraint "$constraints" "${missing[@]}"
    } >"$folder.log" 2>&1
}

# Sets $python to a Python that has protobuf.
find_python() {
    local log=$state/python.log
    python=$state/python/bin/python
    install_python_packages python protobuf ||
        fail "cannot install 'protobuf' from PyPI: $(tail -n 1 "$log"). Full log: '$log'."
}
