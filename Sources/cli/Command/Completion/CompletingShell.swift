/// The shells with a completion script. Each script hands the line to `martlet ---candidates`.
///
/// ArgumentParser's own scripts know neither aliases nor Docker's place for the options of `compose`,
/// and in bash they miscount the words of 'shop:data' and of 'host:port'.
enum CompletingShell: String, CaseIterable {
    case bash, zsh, fish

    /// It takes the shell, the line up to the cursor and, from bash, the part that bash replaces.
    static let request = "---candidates"

    /// The first line of the answer is 'files' or 'words'.
    var script: String {
        switch self {
        case .bash:
            #"""
            _martlet() {
                local answer
                mapfile -t answer < <("${1/#\~/$HOME}" \#(Self.request) bash "${COMP_LINE:0:COMP_POINT}" "$2" </dev/null 2>/dev/null)
                COMPREPLY=("${answer[@]:1}")
                [[ ${answer[0]-} != files ]] || compopt -o default 2>/dev/null
                [[ ${COMPREPLY[0]-} != *[:=] ]] || compopt -o nospace 2>/dev/null
                return 0
            }
            complete -F _martlet martlet
            """#
        case .zsh:
            #"""
            #compdef martlet
            _martlet() {
                local -a answer
                answer=("${(@f)$("${words[1]/#\~/$HOME}" \#(Self.request) zsh "${words[1,CURRENT-1]} $PREFIX" </dev/null 2>/dev/null)}")
                if [[ $answer[1] == files ]]; then
                    compset -P '--*='
                    _files
                else
                    shift answer
                    local -a suffix
                    [[ $answer[1] != *[:=] ]] || suffix=(-S '')
                    _describe -V martlet answer "${suffix[@]}"
                fi
            }
            if [[ $funcstack[1] == _martlet ]]; then _martlet "$@"; else compdef _martlet martlet; fi
            """#
        case .fish:
            #"""
            function __martlet_complete
                set -l program (commandline -opc)[1]
                set -l line (commandline -cp | string collect)
                set -l answer (command $program \#(Self.request) fish "$line" </dev/null 2>/dev/null)
                if test "$answer[1]" = files
                    set -l word (commandline -ct)
                    set -l option (string match -r -- '^--[^=]*=' "$word")
                    printf '%s\n' "$option"(__fish_complete_path (string replace -r -- '^--[^=]*=' '' "$word"))
                else
                    string join \n -- $answer[2..]
                end
            end
            complete -c martlet -f -k -a '(__martlet_complete)'
            """#
        }
    }

    /// One line of the answer.
    func line(_ word: String, _ description: String) -> String {
        switch self {
        case .bash: word
        case .zsh: word.replacing(":", with: "\\:") + (description.isEmpty ? "" : ":\(description)")
        case .fish: word + (description.isEmpty ? "" : "\t\(description)")
        }
    }
}
