# Reads package lists. For each "NAME VERSION USE" in the file `versions`, prints the columns of the table of
# compose/os/archive/resolve, and then the package's record with \001 for each line break.

function field(name) {
    if (!match($0, "\n" name ": [^\n]*")) return ""
    return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
}

# Sets `source` and `source_version` from "NAME", "NAME (VERSION)" or "NAME (= VERSION), …".
function set_source(text, words) {
    split(text, words, /[ (=),]+/)
    if (words[1] != "") source = words[1]
    if (words[2] != "") source_version = words[2]
}

BEGIN {
    while ((getline < versions) > 0) {
        version[$1] = $2
        use[$1] = $3
    }
    RS = ""
    OFS = "\t"
}

{ name = substr($0, 10, index($0, "\n") - 10) }

name in version && field("Version") == version[name] "" {
    source = name
    source_version = version[name]
    set_source(field("Source"))
    # Debian tracks the vulnerabilities of a signed kernel under the source that it was built from.
    if (source ~ /-signed(-|$)/) set_source(field("Built-Using"))
    record = $0 "\n"
    sub(/\nFilename: [^\n]*/, "\nFilename: ./" name ".deb", record)
    gsub(/\n/, "\001", record)
    print name, version[name], source, source_version, (FILENAME ~ /_trixie-security_main_/ ? "security" : "main"),
        use[name], field("Installed-Size") + 0, field("SHA256"), field("Filename"), record
    delete version[name]
}
