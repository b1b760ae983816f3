# The commands and programs of the manual, as they stand there, page by page. Sourced by run.sh.

costs manual 450 70 130 20

manual_pages() {
    local page
    [ "$1" = crocket ] || return 0
    has_namespaces manual || return
    step 'manual: pytest is installed' python_install "$E2E_BUILD/manual" "$E2E_DIR/manual/requirements.txt" || return
    CROCKET=$(realpath "$CROCKET") PYTHON_PACKAGES=$(realpath "$E2E_BUILD"/manual/lib/python*/site-packages)
    export CROCKET PYTHON_PACKAGES
    for page in ${CROCKET_E2E_PAGES:-$(python3 "$E2E_DIR/manual/pages.py" --list "$2")}; do
        step "manual: $page" python3 "$E2E_DIR/manual/pages.py" "$E2E_WORK/manual" "$page"
    done
}
part_manual() { manual_pages "$1" all; }
quick_manual() { CROCKET_E2E_PAGES='' manual_pages "$1" quick; } # "--changed" names the long pages for the same run
