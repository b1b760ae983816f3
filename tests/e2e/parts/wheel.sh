# The wheel for Python, built once, on other interpreters in their development mode. Sourced by run.sh after clib_python.sh, whose functions it uses.
# shellcheck disable=SC2154

costs wheel 100 70 50 35

# wheel_test VERSION: the interpreter's own pip installs it.
wheel_test() {
    local clib_python_home clib_python_package=python-$1
    clib_python_choose "$1" &&
        "$clib_python_home/bin/python" -m pip install -q --no-index "$E2E_WORK"/wheel/*.whl --target "$E2E_WORK/$clib_python_package" &&
        clib_python_pytest "$clib_python_files/wheel_suite.py"
}

# wheel_on VERSION...: without micromamba, only on the interpreter that has built it.
wheel_on() {
    local version
    step 'wheel: packages are installed' python_install "$clib_python_home" "$clib_python_files/requirements.txt" || return
    step 'wheel: it is built' clib_python_wheel || return
    clib_python_count=0
    if has_programs 'wheel: other versions of Python' micromamba; then
        for version; do clib_python_begin "wheel: on Python $version" wheel_test "$version"; done
    else
        clib_python_begin 'wheel: on this Python' clib_python_pytest "$clib_python_files/wheel_suite.py"
    fi
    clib_python_end
}

# The oldest, the newest, and the one that is strictest about the end of a thread.
quick_wheel() { [ "$1" != crocket ] || wheel_on 3.9 3.13 3.15; }
part_wheel() { [ "$1" != crocket ] || wheel_on 3.9 3.10 3.11 3.12 3.13 3.14 3.15; }
