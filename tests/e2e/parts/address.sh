# A machine of a cluster hangs, then it is cut off: with floating addresses a Java producer with its defaults goes on after seconds.
# Sourced by run.sh.

costs address 43 14 25 9

# address_run SILENT END...: leaves what floating.sh says in the file address.
address_run() {
    local out=$E2E_WORK/address silent=$1
    shift
    SILENT=$silent "$E2E_DIR/floating.sh" "$CROCKET" yes "$@" >"$out" 2>&1
    case $? in
    0) return ;;
    77) skip address 'needs root, network namespaces, ip, nft and arping' ;;
    *)
        fail 'address: the machine comes back each time'
        show_tail "$out"
        ;;
    esac
    return 1
}

part_address() {
    local out=$E2E_WORK/address end waited verdict
    [ "$1" = crocket ] || return 0
    build_java
    address_run 12 hang cut-off || return
    for end in hang cut-off; do
        waited=$(sed -n "s/^$end: \([0-9]*\)\..* s in all.*/\1/p" "$out")
        # Without them nearly all of the 12 s.
        if [ -z "$waited" ]; then verdict=fail; elif [ "$waited" -le 8 ]; then verdict=pass; else verdict=missed; fi
        $verdict "address: the producer goes on" "$(grep "^$end" "$out")"
    done
}

# However long it takes.
quick_address() {
    build_java
    address_run moved hang && pass 'address: another machine takes the address of one that hangs, and the producer goes on' "$(grep '^hang' "$E2E_WORK/address")"
}
