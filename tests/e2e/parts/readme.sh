# The README's commands as they stand there, from "./dev run" to the first program, in a copy of the checkout. Sourced by run.sh.

costs readme 240 400

# readme_blocks LANGUAGE: the lines of the README's blocks in that language.
readme_blocks() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/d;p;}" "$CHECKOUT/README.md"; }

readme_copy() { mkdir "$1" && (cd "$CHECKOUT" && git ls-files -z | xargs -0 cp -P --parents -t "$1"); }

# readme_in FOLDER COMMAND...
readme_in() { (cd "$1" && shift && env -u NAMESRV_ADDR "$@"); }

# The server needs its usual ports, so it gets a network of its own. What downloads has to run before, outside of that.
part_readme() {
    local copy=$E2E_WORK/checkout first
    [ "$1" = crocket ] || return 0
    has_namespaces readme || return
    first=$(readme_blocks sh | head -n 1)
    readme_blocks python >"$E2E_WORK/first.py"
    step 'readme: a copy of the checkout' readme_copy "$copy" &&
        step "readme: $first builds" readme_in "$copy" sh -c "$first --help" &&
        step 'readme: the Python client installs' readme_in "$copy" bash -ec "$(readme_blocks sh | grep 'venv\|pip install')" &&
        step "readme: $first serves the commands and the program" readme_in "$copy" unshare -r -n -p -f --kill-child timeout 300 bash -ec "
            ip link set lo up
            : >../server.log
            $first >../server.log 2>&1 &
            until grep -qx ready ../server.log; do kill -0 \$! || { cat ../server.log; exit 1; }; sleep 0.1; done
            { $(readme_blocks sh | tail -n +2 | grep -v 'venv\|pip install')
            } >../printed
            grep ' Hello, world$' ../printed
            build/venv/bin/python ../first.py | grep -x 'Hello from Python'"
}
