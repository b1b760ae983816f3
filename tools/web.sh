# Bundles the console's pages (web/) into build/web/dist, which CMake takes into the executable. Sourced by ./dev after packages.sh, POSIX shell.

# web_install: the libraries of web/package.json, beside a copy of the sources.
web_install() {
    mkdir -p build/web && rm -rf build/web/src && cp -R web/. build/web && cp src/model/history.def src/model/troubles.def build/web/src/ || return 1
    if [ ! build/web/installed -nt web/package.json ]; then
        # By default npm tries for five minutes on a machine without a network.
        (cd build/web && npm install --no-package-lock --no-save --no-audit --no-fund --ignore-scripts --fetch-retries=1 --fetch-retry-mintimeout=1000 \
            --fetch-timeout=60000) && touch build/web/installed || return 1
    fi
}

web_bundle() {
    web_install || return 1
    esbuild=node_modules/.bin/esbuild
    rm -rf build/web/new && mkdir build/web/new || return 1
    (cd build/web && "$esbuild" src/main.tsx --bundle --minify --format=esm --target=es2022 --jsx=automatic \
        --jsx-import-source=preact --loader:.def=text --legal-comments=inline --outfile=new/console.js &&
        "$esbuild" console.css --minify --outfile=new/console.css && cp index.html new/ && gzip -9n new/*) || return 1
    rm -rf build/web/dist && mv build/web/new build/web/dist
}

# want_web: it needs Node.js and the network.
want_web() {
    if [ -d build/web/dist ] && [ -z "$(find web src/model/history.def src/model/troubles.def -newer build/web/dist -type f | head -n 1)" ]; then return 0; fi
    provide node || return 1
    mkdir -p build
    say "bundling the console's pages in build/web"
    if ! web_bundle >build/web.log 2>&1; then
        rm -rf build/web
        say "the console's pages could not be made; all output is in build/web.log"
        return 1
    fi
}
