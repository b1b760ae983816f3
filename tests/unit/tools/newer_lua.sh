#!/bin/sh
# The filters compile with Lua 5.5. Few systems have it, so its number and its changed calls are laid over this system's headers.
set -eu
top=$(cd "$(dirname "$0")/../../.." && pwd)
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cat >"$dir/lua55.h" <<'END'
#include <lauxlib.h>
#undef LUA_VERSION_NUM
#define LUA_VERSION_NUM 505
#define lua_newstate lua_newstate_with_seed
lua_State *lua_newstate(lua_Alloc f, void *ud, unsigned seed);
unsigned luaL_makeseed(lua_State *L);
END
cc -std=c2x -D_GNU_SOURCE -Werror -fsyntax-only -I"$top/src" -I/usr/include/lua5.4 -I/usr/include/lua-5.4 -include "$dir/lua55.h" "$top"/src/filter/script*.c
