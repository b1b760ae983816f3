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

# examples_jars FOLDER NAME: the libraries of its pom.xml
examples_jars() {
    local pom=$CHECKOUT/examples/$1/pom.xml
    make_once "$E2E_BUILD/$2" "$pom" examples_copy_jars "$pom" "$E2E_BUILD/$2"
}
examples_copy_jars() { rm -f "$2"/*.jar && mvn -B -q -ntp -f "$1" dependency:copy-dependencies -DoutputDirectory="$2"; }
examples_java() { examples_jars java examples-java; }

examples_go() { mkdir -p "$E2E_WORK/go" && (cd "$CHECKOUT/examples/go" && go build -o "$E2E_WORK/go/" ./...); }

# examples_printed LANGUAGE FILE: the block in this language of docs/clients.md is that file.
examples_printed() {
    sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/d;p;}" "$CHECKOUT/docs/clients.md" | diff - "$CHECKOUT/examples/$2"
}
examples_manual() {
    step "examples: the manual's first program in Go is the example" examples_printed go go/hello/main.go
    step "examples: the manual's first program in Node.js is the example" examples_printed js node/hello.js
}

part_examples() {
    [ "$1" = crocket ] || return 0
    examples_manual
    step 'examples: the SDK for Python is installed' sdk_install_python || return
    step 'examples: the SDK for Node is installed' sdk_install_node || return
    step 'examples: the SDKs for Java are installed' examples_java || return
    step 'examples: those in Go are built' examples_go || return
    examples_run c python python-sdk java go node
    step 'examples: Spring Boot is installed' examples_jars spring examples-java-spring && examples_run spring
}

quick_examples() {
    examples_manual
    examples_run c python
}
