# The wheel for Python, in the interpreter's development mode. Sourced by run.sh after clib_python.sh, whose functions it uses.
# shellcheck disable=SC2154

costs wheel 30 20 30 20

quick_wheel() {
    [ "$1" = crocket ] || return 0
    step 'wheel: packages are installed' python_install "$clib_python_home" "$clib_python_files/requirements.txt" || return
    step 'wheel: it is built' clib_python_wheel || return
    step 'wheel: its programs run' clib_python_pytest "$clib_python_files/wheel_suite.py"
}
part_wheel() { quick_wheel "$1"; }
