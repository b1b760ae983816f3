# The README's commands as they stand there, from "./dev run" to the first program, in a copy of the checkout. Sourced by run.sh.

costs readme 240 400

readme_copy() { mkdir "$1" && (cd "$CHECKOUT" && git ls-files -z | xargs -0 cp -P --parents -t "$1"); }

# readme_step NAME: one of tests/install/systems/steps.sh
readme_step() { (cd "$E2E_WORK/checkout" && env -u NAMESRV_ADDR -u CROCKET_OPEN_TO sh tests/install/systems/steps.sh "$1"); }

part_readme() {
    [ "$1" = crocket ] || return 0
    has_namespaces readme || return
    step 'readme: a copy of the checkout' readme_copy "$E2E_WORK/checkout" &&
        step 'readme: its first command builds' readme_step build &&
        step 'readme: the Python client installs' readme_step client &&
        step 'readme: the server serves the commands and the program' readme_step use
}
