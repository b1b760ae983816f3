#!/bin/sh
# What a new user does in a checkout, which is the working directory: steps.sh STEP. For run.sh, and for the end-to-end part readme.
set -eu

# readme_blocks LANGUAGE: the lines of the README's blocks in that language.
readme_blocks() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/d;p;}" README.md; }
first=$(readme_blocks sh | head -n 1)

# install NAME...: rows of tools/packages.sh
install() { sh -c '. tools/packages.sh && need "$@"' - "$@"; }

# On a system without build tools, for a user without sudo.
step_advice() {
    for command in run test package; do
        if ./dev $command >../advice 2>&1; then return 1; fi
        cat ../advice
        [ "$(grep -c 'apt-get install' ../advice)" = 1 ]
        grep -q 'apt-get install .* cmake .* nodejs ' ../advice
    done
}

step_build() {
    sh -c "$first --help"
    build/crocket version --libraries | grep '^libraft'
}

step_client() { bash -ec "$(readme_blocks sh | grep 'venv\|pip install')"; }

# The server needs its usual ports, so it gets a network of its own. What downloads has to run before, outside of that.
step_use() {
    readme_blocks python >../first.py
    unshare -r -n -p -f --kill-child timeout 300 bash -ec "
        ip link set lo up
        : >../server.log
        $first >../server.log 2>&1 &
        until grep -qx ready ../server.log; do kill -0 \$! || { cat ../server.log; exit 1; }; sleep 0.1; done
        { $(readme_blocks sh | grep -v '^\./dev \|venv\|pip install')
        } >../printed
        grep ' Hello, world$' ../printed
        build/venv/bin/python ../first.py | grep -x 'Hello from Python'"
}

step_readme() {
    step_build
    install python ip
    step_client
    step_use
}

# After readme. Without libraft a single server runs, and the rest says what is missing.
step_single() {
    rm -r build/raft
    export LIBRAFT_ARCHIVE=nowhere
    step_use
    grep '^warning: libraft is missing' ../server.log
    unshare -r -n sh -c 'ip link set lo up && timeout 60 build/crocket controller --data ../controller --listen 127.0.0.1' 2>&1 | grep 'needs libraft'
    if ./dev package >../refusal 2>&1; then return 1; fi
    grep '^dev: libraft is missing' ../refusal
    unset LIBRAFT_ARCHIVE
    step_build
}

# Without CROCKET_LIBRARY it builds the library itself.
step_pip() {
    ./dev prepare
    install python
    python3 -m venv --clear ../venv
    PATH=$HOME/.cache/crocket/cmake/commands:$PATH ../venv/bin/pip install ./python # Debian's CMake is too old
    ../venv/bin/python -c 'import crocket; crocket.Producer().close()'
}

# One file is changed, for the formatter to repair and for clang-tidy to read.
step_linters() {
    echo '   /* changed */' >>src/cli/main.c
    export CHANGED_SINCE=HEAD
    ./dev format --changed
    ./dev check --changed
}

step_package() {
    ./dev package
    ls build/package/*.deb build/package/*.rpm build/package/*.whl build/package/*-image.tar
    tar -xzf build/package/*.tar.gz -C .. --wildcards --strip-components=2 --transform 's/crocket$/packaged/' '*/bin/crocket'
    ../packaged version --libraries | grep '^libraft'
    if ldd ../packaged | grep -v 'linux-vdso\|lib[cm]\.so\|ld-linux'; then return 1; fi
}

step_test() { ./dev test; }

"step_$1"
