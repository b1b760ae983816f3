#!/bin/sh
# An archive is linked with what pkg-config says that it needs. If that is not enough, or is missing, the shared library takes its place.
set -eu
top=$(cd "$(dirname "$0")/../../.." && pwd)
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
mkdir -p include lib/pkgconfig
: >include/outer.h
echo 'int inner(void) { return 0; }' >inner.c
echo 'int inner(void); int outer(void) { return inner(); }' >outer.c
echo 'int outer(void); int main(void) { return outer(); }' >main.c
cc -fPIC -c inner.c outer.c
ar rcs lib/libinner.a inner.o
ar rcs lib/libouter.a outer.o
cc -shared -Wl,-soname,libouter.so -o lib/libouter.so outer.o inner.o
cat >CMakeLists.txt <<END
cmake_minimum_required(VERSION 3.22)
project(links C)
include("$top/cmake/Libraries.cmake")
system_library(outer outer.h outer CLIENT NAMES outer MODULES outer)
add_executable(main main.c)
target_link_libraries(main system::outer)
END

# links static|shared LIBS_PRIVATE CROCKET_SHARED_LIBS: always in one folder, where CMake remembers its earlier answers.
links() {
    printf 'Name: outer\nDescription: outer\nVersion: 1\nLibs: -L%s/lib -louter\nLibs.private: %s\n' "$dir" "$2" >lib/pkgconfig/outer.pc
    cmake -G Ninja -S . -B b -DCMAKE_PREFIX_PATH="$dir" -DCROCKET_SHARED_LIBS="$3"
    cmake --build b
    b/main
    if readelf -d b/main | grep -q libouter.so; then linked=shared; else linked=static; fi
    [ $linked = "$1" ] || { echo "$linked, not: $*" && exit 1; }
}
links shared '' OFF
links static '-linner -pthread' OFF
links shared -linner ON
links static -l:libinner.a OFF
links shared '-linner -lnot_installed' OFF
