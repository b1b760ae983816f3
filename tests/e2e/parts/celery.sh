# The real Celery, with the transport in the wheel for Python. Sourced by run.sh, like clib_python.sh, whose functions it uses.

costs celery 65 30 30 18

celery_home=$E2E_BUILD/celery

# pip would warn of an extra that the wheel lacks, and fail if the tested releases did not fit it.
celery_wheel() {
    # shellcheck disable=SC2034
    local clib_python_home=$celery_home wheel
    clib_python_wheel && wheel=$(ls "$E2E_WORK"/wheel/*.whl) &&
        "$celery_home/bin/pip" install --dry-run --no-index "${wheel}[celery]" | grep 'already satisfied: celery'
}

celery_proof() { "$celery_home/bin/python" "$CHECKOUT/tests/harness/run" "$CROCKET" "$E2E_DIR/celery/proof.py" "$E2E_WORK/python" "$1"; }

celery_prepare() {
    [ "$1" = crocket ] && has_namespaces celery &&
        step 'celery: it is installed' python_install "$celery_home" "$E2E_DIR/celery/requirements.txt" &&
        step 'celery: the wheel has the extra' celery_wheel
}

celery_short() { step 'celery: queues, later starts, killed and stopped workers, dead letters, forks, users and TLS' celery_proof short; }

quick_celery() {
    celery_prepare "$1" || return 0
    celery_short
}

part_celery() {
    celery_prepare "$1" || return 0
    celery_short
    step "celery: the manual's programs, exchanges, an outage, and the pools solo, threads and gevent" celery_proof more
    step 'celery: no task is lost when a machine dies' celery_proof failover
}
