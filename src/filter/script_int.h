/* State of a Lua filter, shared by its files. Private to the module. */
#ifndef CROCKET_FILTER_SCRIPT_INT_H
#define CROCKET_FILTER_SCRIPT_INT_H

#include "filter/script.h"
#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>

#if LUA_VERSION_NUM != 504 && LUA_VERSION_NUM != 505
#error "Lua 5.4 or 5.5 is needed: package liblua5.4-dev of Debian"
#endif

struct script {
    lua_State *L; /* NULL: the next call creates a new state */
    struct script_limits limits;
    struct str source, consumer_group, topic, class_name; /* copies of the options, stored behind the struct */
    size_t memory;                                        /* bytes held by the Lua state */
    int64_t left;                                         /* steps that the running call of the script may still take */
    int64_t late_ns, cpu_end_ns;                          /* when to check the processor time, and its limit */
    bool memory_was_short;
    const struct msg_view *message; /* message that is being filtered; set during a call */
    struct buf plain;               /* decompressed body of `message` */
    bool plain_is_made;
    int match, proxy, context; /* Lua references: the function, the message's userdata, the context table */
};

static inline struct script *script_of(lua_State *L)
{
    return *(struct script **)lua_getextraspace(L);
}

/* Uses up steps; raises a Lua error if none are left. Only for C functions called by Lua. */
void script_spend(lua_State *L, int64_t steps);

/* ---- parts of a Lua state; all functions may raise Lua errors ---- */

/* Sets the globals: the safe part of Lua's library. */
void script_open_library(lua_State *L);
/* Adds find, match and gmatch to the table on top of the stack. */
void script_open_patterns(lua_State *L);
/* Pushes the userdata of the current message. */
void script_push_message(lua_State *L);

#endif
