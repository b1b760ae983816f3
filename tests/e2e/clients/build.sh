#!/bin/sh
# usage: build.sh ROW      Builds an application of harness/applications.py. Exit code 77: this machine's compiler is too old for it.
E2E_DIR=$(cd "$(dirname "$0")/.." && pwd)
. "$E2E_DIR/lib.sh"
. "$E2E_DIR/parts/sdk.sh"
. "$E2E_DIR/parts/programs.sh"
out=$E2E_BUILD/clients/$1

# with_java CLASS LIBRARIES
with_java() {
    make_once "$out" "$E2E_DIR/clients/java" javac -nowarn -proc:none -cp "$2/*" -sourcepath "$E2E_DIR/clients/java" -d "$out" "$E2E_DIR/clients/java/$1.java" &&
        ln -sfn "$2" "$out/lib"
}

case $1 in
java4)
    pom=$E2E_DIR/clients/java/pom.xml
    make_once "$out-lib" "$pom" mvn -B -q -ntp -f "$pom" org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies -DoutputDirectory="$out-lib" &&
        with_java RemotingClient "$out-lib"
    ;;
java5) sdk_build_java && with_java RemotingClient "$SDK_JAVA/lib" ;;
java-sdk) sdk_build_java && with_java SdkClient "$SDK_JAVA/lib" ;;
spring | spring-async) build_programs && with_java SpringClient "$E2E_BUILD/programs/lib" ;;
go) cd "$E2E_DIR/go" && go build -buildvcs=false -o "$out" ./table ;;
go-sdk) cd "$E2E_DIR/clients/go-sdk" && go build -buildvcs=false -o "$out" . ;;
go-sdk-5.1.2) cd "$E2E_DIR/clients/go-sdk" && go build -buildvcs=false -modfile v512.mod -tags v512 -o "$out" . ;;
python-sdk) sdk_install_python ;;
node) sdk_install_node >/dev/null ;;
rust)
    sdk_has_rust || { skip "$1" 'it needs cargo 1.100 or later' && exit 77; }
    CARGO_TERM_QUIET=true sdk_install_rust
    ;;
esac
