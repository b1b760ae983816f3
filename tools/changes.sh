# What the option --changed of "./dev check", "format" and "test" looks at. Sourced by ./dev, POSIX shell.

# changes_base: CHANGED_SINCE, else origin/main. Where that is the checkout itself, as in CI, the state of a day before its last commit, or the
# newest release if that is later. So a commit gets the same checks whenever they run.
changes_base() {
    if [ -n "${CHANGED_SINCE:-}" ]; then
        git rev-parse --verify "$CHANGED_SINCE^{commit}"
    elif base=$(git merge-base origin/main HEAD 2>/dev/null) && ! git diff --quiet "$base"; then
        say "$base"
    else
        base=$(git rev-list -1 --before="@$(($(git log -1 --format=%ct) - 86400))" HEAD)
        released=$(git merge-base "$(released_commit)" HEAD 2>/dev/null)
        if [ -z "$base" ] || git merge-base --is-ancestor "$base" "$released" 2>/dev/null; then base=$released; fi
        say "${base:-$(git hash-object -t tree /dev/null)}"
    fi
}

# changed_files PATTERN: a file that has only moved has not changed.
changed_files() { git diff --name-only --find-renames=100% --diff-filter=dr "$(changes_base)" -- "$1" && git ls-files --others --exclude-standard -- "$1"; }
