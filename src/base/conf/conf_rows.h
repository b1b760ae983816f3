/*
 * The rows of a struct conf_table, one for each row of CONF_KEYS. For inclusion between the braces, so it has no guard:
 *
 *     static const struct conf_key keys[] = {
 *     #define CONF_KEYS   "broker/broker_conf.def"
 *     #define CONF_STRUCT struct broker_conf
 *     #include "base/conf/conf_rows.h"
 *     };
 */
#define AT_ONCE               .when = CONF_AT_ONCE
#define AT_ONCE_WITHIN_LIMITS .when = CONF_AT_ONCE, .within_limits = true
#define AT_ONCE_BY(function)  .when = CONF_AT_ONCE, .apply = function
#define AT_RESTART            .when = CONF_AT_RESTART
#define SECRET_AT_RESTART     .when = CONF_AT_RESTART, .secret = true
#define GUARD_AT_RESTART      .when = CONF_AT_RESTART, .guards = true
#define NEVER                 .when = CONF_NEVER
#define SECRET_NEVER          .when = CONF_NEVER, .secret = true
#define NOT_BUILT(its_part)   .when = CONF_NEVER, .part = &its_part
#define NOT_BUILT_BUT(its_part, values, effect)                                                                        \
    .when = CONF_NEVER, .part = &its_part, .harmless = values, .harmless_effect = effect

#define ROW(key, about, text) .name = #key, .offset = offsetof(CONF_STRUCT, key), .subject = about, .doc = text

#define BOOL(key, value, when, subject, doc) {ROW(key, subject, doc), .type = CONF_BOOL, .def = value, when},
#define I32(key, value, least, most, its_unit, when, subject, doc)                                                     \
    {ROW(key, subject, doc), .type = CONF_I32, .def = value, .min = least, .max = most, .unit = its_unit, when},
#define I64(key, value, least, most, its_unit, when, subject, doc)                                                     \
    {ROW(key, subject, doc), .type = CONF_I64, .def = value, .min = least, .max = most, .unit = its_unit, when},
#define STR(key, value, when, subject, doc) {ROW(key, subject, doc), .type = CONF_STR, .def_text = value, when},
#define ENUM(key, value, names, when, subject, doc)                                                                    \
    {ROW(key, subject, doc), .type = CONF_ENUM, .def = value, .words = names, when},

#include CONF_KEYS

#undef AT_ONCE
#undef AT_ONCE_WITHIN_LIMITS
#undef AT_ONCE_BY
#undef AT_RESTART
#undef SECRET_AT_RESTART
#undef GUARD_AT_RESTART
#undef NEVER
#undef SECRET_NEVER
#undef NOT_BUILT
#undef NOT_BUILT_BUT
#undef ROW
#undef BOOL
#undef I32
#undef I64
#undef STR
#undef ENUM
#undef CONF_KEYS
#undef CONF_STRUCT
