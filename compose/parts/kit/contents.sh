# shellcheck shell=bash
# The files of a kit. compose/kit sources this.

# Kibibytes that a machine needs besides the files that it holds in memory.
readonly working_memory=$((320 << 10))

compile_static() { musl-gcc -static -Os -s -Wall -Wextra -Werror -o "$2" "$root/compose/parts/kit/$1.c"; }

# add_libraries KIT: those of the binary and of libcurl, which it loads when it needs a bucket.
add_libraries() {
    local curl file package
    curl=$(/sbin/ldconfig -p | awk '$1 == "libcurl.so.4" && /x86-64/ { print $NF }')
    { echo "$curl" && ldd "$1/lib/martlet.bin" "$curl" | grep -oP '\s\K/\S+(?= \(0x)'; } | sort -u |
        while read -r file; do
            cp -L "$file" "$1/lib/"
            package=$(dpkg-query --search "*/$(basename "$(realpath "$file")")" | head -n 1 | cut -d : -f 1)
            install -D -m 644 "/usr/share/doc/$package/copyright" "$1/share/doc/$package/copyright"
        done
}

# add_programs KIT: the files of the package that the CLI uses, with a launcher.
add_programs() {
    local package
    package=$(dirname "$1")/package
    rm -rf "$package"
    dpkg-deb --extract "$state/image/.package" "$package"
    mkdir -p "$1/lib"
    mv "$package/usr/share" "$1/share"
    mv "$package/usr/bin/martlet" "$1/lib/martlet.bin"
    rm -r "$package"
    add_libraries "$1"
    compile_static launcher "$1/martlet"
    ln -s martlet "$1/martlet-load"
    # 'martlet dashboard' runs it from the folder of the loader.
    ln -s ../martlet "$1/lib/martlet-update-server"
    install -m 755 "$root/compose/parts/kit/martlet-remote" "$1/"
}

# add_release KIT IMAGE
add_release() {
    install -D -m 644 -t "$1/release" "$2.update" "$2.builder.tar"
    openssl pkey -in "${MARTLET_RELEASE_KEY:-$state/keys/release.pem}" -pubout -out "$1/release/release.pub"
}

# add_takeover FOLDER IMAGE KERNEL: the payload that is sent to each machine, and the facts for the checks.
add_takeover() {
    local payload=$1/payload size unpacked
    mkdir "$payload"
    cp "$2.vmlinuz" "$payload/vmlinuz"
    cp "$2.initrd" "$payload/initrd"
    compile_static load-kernel "$payload/load-kernel"
    (cd "$payload" && sha256sum initrd load-kernel vmlinuz >SHA256SUMS && tar -c -f ../payload.tar -- *)
    rm -r "$payload"
    size=$(($(stat -c %s "$payload.tar") >> 10))
    unpacked=$(($(zstd -dc "$2.initrd" | wc -c) >> 10))
    {
        echo "@release ${2##*/martlet-}"
        echo "@kernel $3"
        echo "@digest $(sha256sum <"$payload.tar" | cut -d ' ' -f 1)"
        echo "@size $size"
        # The kernel unpacks the initrd into a file system that may fill half of the memory.
        echo "@memory $((size + unpacked + (unpacked > working_memory ? unpacked : working_memory)))"
        echo "@arguments $(tr -d '\0' <"$2.arguments")"
        sed 's/^/@driver /' "${2%/*}/.${2##*/}.inputs/base/drivers"
    } >"$1/facts"
}
