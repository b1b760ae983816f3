# "./dev campaign NAME", and what each scenario needs. Sourced by ./dev, whose functions it uses.
# shellcheck shell=sh disable=SC2034,SC2154

# scenario | targets of CMake | packages | functions that get the rest
scenario_table() {
    cat <<'END'
matrix|crocket_shared far_line||
random|crocket_shared far_line||
cluster|cluster_load far_line||
failover|clib_failover||want_failover_producers
half-dead|||want_java_programs
troubles|crocket_shared|curl|want_prometheus
healthy||curl|want_prometheus want_java_programs want_older_release
identity|||
floods|||
regions|far_line||
clients|crocket_shared|bash jdk maven go node ca|
lanes||bash jdk maven go ca|
END
}

want_java_programs() {
    need bash jdk maven ca
    (E2E_DIR=$root/tests/e2e && . "$E2E_DIR/lib.sh" && build_java) || exit 1
}

want_failover_producers() { [ "${CLIENT:-java}" = c ] || want_java_programs; }

# prepare_scenario NAME: builds and installs what it needs, and the release unless $CROCKET is set.
prepare_scenario() {
    needs=$(scenario_table | grep "^$1|") || die "there is no scenario \"$1\"; there are $(scenario_table | cut -d'|' -f1 | xargs)"
    if [ -z "${CROCKET:-}" ]; then
        build_executable release
        CROCKET=$root/build/crocket
    fi
    # shellcheck disable=SC2046
    configure_and_build dev stepped_clock $(say "$needs" | cut -d'|' -f2)
    # shellcheck disable=SC2046
    need ip nft setarch $(say "$needs" | cut -d'|' -f3)
    for step in $(say "$needs" | cut -d'|' -f4); do $step; done
}

# cmd_campaign NAME [OPTION...]: becomes the driver, so that signals reach it.
cmd_campaign() {
    if [ "${1:-} ${2:-}" = 'troubles --healthy' ]; then
        shift 2
        set -- healthy "$@"
    fi
    need python
    case " $* " in *" --long "*) need bash jdk maven go ca ;; esac
    case " ${*:---help} " in
    *' --help '* | *' -h '*) ;;
    *)
        scenario=$1
        shift
        prepare_scenario "$scenario"
        set -- "$scenario" --crocket "$CROCKET" --built build/dev "$@"
        ;;
    esac
    PROMETHEUS=${prometheus:-} PYTHONPATH=$root/tests:$root/tools exec python3 -B -m server.campaign "$@"
}
