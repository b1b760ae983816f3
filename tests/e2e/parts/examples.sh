# The programs of examples/, as they are. Sourced by run.sh after clib.sh and sdk.sh, whose SDKs they use.

# Six languages fill two cores. Beside another part, a JVM that has just started misses its client's time-out of 3 s.
costs examples 90 55 16 1 alone

# examples_run LANGUAGE...: the programs in these languages.
examples_run() {
    local line log=$E2E_WORK/examples.log user=
    has_namespaces examples || return
    [ "$(id -u)" = 0 ] || user=-r
    EXAMPLES_LIBRARY=$(realpath "$(clib_library)") EXAMPLES_PYTHON=$E2E_BUILD/sdk-python/bin/python \
        EXAMPLES_JAVA=$E2E_BUILD/examples-java EXAMPLES_GO=$E2E_WORK/go NODE_PATH=$E2E_BUILD/sdk-node/node_modules HOME=$E2E_BUILD/home \
        unshare $user -n sh "$E2E_DIR/examples.sh" "$(realpath "$CROCKET")" "$E2E_WORK/examples" "$@" >"$log" 2>&1
    grep -q '^ok ' "$log" || { fail 'examples: they run'; show_tail "$log"; }
    while IFS= read -r line; do
        case $line in
        'ok '*) pass "examples: ${line#ok }" ;;
        'not ok '*) fail "examples: ${line#not ok }" ;;
        esac
    done <"$log"
}

examples_java() { make_once "$E2E_BUILD/examples-java" "$CHECKOUT/examples/java/pom.xml" examples_java_now; }
examples_java_now() {
    mvn -B -q -ntp -f "$CHECKOUT/examples/java/pom.xml" dependency:copy-dependencies -DoutputDirectory="$E2E_BUILD/examples-java"
}

examples_go() { mkdir -p "$E2E_WORK/go" && (cd "$CHECKOUT/examples/go" && go build -o "$E2E_WORK/go/" ./...); }

part_examples() {
    [ "$1" = crocket ] || return 0
    step 'examples: the SDK for Python is installed' sdk_install_python || return
    step 'examples: the SDK for Node is installed' sdk_install_node || return
    step 'examples: the SDKs for Java are installed' examples_java || return
    step 'examples: those in Go are built' examples_go || return
    examples_run c python python-sdk java go node
}

quick_examples() { examples_run c python; }
