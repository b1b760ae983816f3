# The HTTP port: curl, the clouds' unmodified SDKs and a browser, on machines made of namespaces. The checks are in http/. Sourced by run.sh.
# CROCKET_E2E_TEST: only the checks with this in their names.

costs http 240 55

http_install() {
    local sdks=$E2E_DIR/http/sdks
    python_install "$E2E_BUILD/http-python" "$sdks/python/requirements.txt" &&
        make_once "$E2E_BUILD/http-node" "$sdks/node/package.json" node_install "$E2E_BUILD/http-node" "$sdks/node" &&
        make_once "$E2E_BUILD/http-java" "$sdks/java" maven_build "$E2E_BUILD/http-java" http/sdks/java
}

part_http() {
    local log=$E2E_WORK/http.log line status
    [ "$1" = crocket ] || return 0
    step 'http: the SDKs are installed' http_install || return
    CROCKET_E2E_BUILD=$E2E_BUILD PYTHONPATH=$CHECKOUT/tests:$E2E_DIR/http python3 -B "$E2E_DIR/http/run.py" "$(realpath "$CROCKET")" "$E2E_WORK" >"$log" 2>&1
    status=$?
    while IFS= read -r line; do
        case $line in
        'ok '*) pass "http: ${line#ok }" ;;
        'not ok '*) fail "http: ${line#not ok }" ;;
        'skip '*) line=${line#skip } && skip "http: ${line%%: *}" "${line#*: }" ;;
        *) say "      | $line" ;;
        esac
    done <"$log"
    case $status in
    0) ;;
    77) skip http 'it needs root or user namespaces, ip and nft' ;;
    *) fail 'http: the checks come to their end' "status $status" ;;
    esac
}
