/*
 * JAVA_OPT and JAVA_OPT_EXT are searched for the names in two tables: one replaces environment variables, the other
 * sets configuration keys. Ratios such as 0.85 become percentages and override the configuration file. If storage
 * folders are separated by another character than a comma, it is replaced by commas. user.timezone becomes TZ.
 *
 * The start fails if a key refuses its value, or if the name of a storage folder contains a comma.
 */

#include "base/log_output.h"
#include "cli/server/conf/server_conf_int.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define SPLITTER "rocketmq.broker.multiPathSplitter"

static const struct {
    const char *name, *variable;
} variables[] = {
    {"user.home", "HOME"},
    {"rocketmq.home.dir", "ROCKETMQ_HOME"},
    {"rocketmq.namesrv.addr", "NAMESRV_ADDR"},
};

static const struct {
    const char *name, *key;
    /* The option has a ratio such as 0.85, for which the key has 85. It overrides the configuration file. */
    bool is_ratio;
} keys[] = {
    {"rocketmq.namesrv.domain", "rmqAddressServerDomain", false},
    {"rocketmq.namesrv.domain.subgroup", "rmqAddressServerSubGroup", false},
    {"rocketmq.broker.diskSpaceWarningLevelRatio", "diskSpaceWarningLevelRatio", true},
    {"rocketmq.broker.diskSpaceCleanForciblyRatio", "diskSpaceCleanForciblyRatio", true},
};

/* Returns the value of an option -Dname=value, or a null string if it is not given. If it is repeated, the last one
 * counts, as in Java. */
struct str java_option(const char *name)
{
    static const char *const places[] = {"JAVA_OPT", "JAVA_OPT_EXT"};
    struct str found = STR_NULL, word, key;
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++)
        for (struct str rest = str_from(getenv(places[i])); !str_is_null(word = str_word(&rest));)
            if (str_starts(word, STR_LIT("-D")) && str_split(&word, '=', &key) && str_eqz(str_skip(key, 2), name))
                found = word;
    return found;
}

static int set_key(struct server_conf *c, const char *name, const char *key, bool is_ratio, struct err *err)
{
    struct str value = java_option(name);
    char text[32], *end;
    struct err why;
    if (str_is_null(value))
        return 0;
    if (is_ratio) {
        snprintf(text, sizeof text, "%.*s", STR_ARG(value));
        double ratio = strtod(text, &end);
        if (end == text || *end || !(ratio >= 0 && ratio <= 1))
            return err_set(err, EINVAL, "-D%s=%.*s in JAVA_OPT: write a number from 0 to 1", name, STR_ARG(value));
        snprintf(text, sizeof text, "%d", (int)(ratio * 100 + 0.5));
        value = str_from(text);
    }
    return server_conf_set(c, str_from(key), value, &why)
               ? err_set(err, why.code, "-D%s in JAVA_OPT: %s", name, why.text)
               : 0;
}

static int set_keys(struct server_conf *c, bool after, struct err *err)
{
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
        if (keys[i].is_ratio == after && set_key(c, keys[i].name, keys[i].key, keys[i].is_ratio, err))
            return -1;
    return 0;
}

/* Translates an offset such as GMT+8, GMT+0530 or GMT-03:30 to the format of TZ, where offsets east of Greenwich are
 * negative. Returns false if the zone has another form. */
static bool zone_of_offset(struct str zone, char *out, size_t room)
{
    struct str minutes = str_skip(zone, 4), hours;
    int32_t h, m = 0;
    bool east = zone.len > 4 && zone.ptr[3] == '+';
    if (!str_starts(zone, STR_LIT("GMT")) || zone.len < 5 || !(east || zone.ptr[3] == '-'))
        return false;
    str_split(&minutes, ':', &hours);
    if (str_is_null(minutes) && hours.len > 2) {
        minutes = str_skip(hours, hours.len - 2);
        hours.len -= 2;
    }
    if (!str_to_i32(hours, &h) || h < 0 || h > 23 ||
        (!str_is_null(minutes) && (!str_to_i32(minutes, &m) || m < 0 || m > 59)))
        return false;
    snprintf(out, room, "<%c%02d%02d>%c%d:%02d", zone.ptr[3], h, m, east ? '-' : '+', h, m);
    return true;
}

/* Sets the time zone of the log and of deleteWhen. */
static void use_zone(struct str zone)
{
    const char *folder = getenv("TZDIR");
    char name[128], path[4096];
    if (zone.len == 0)
        return;
    if (!zone_of_offset(zone, name, sizeof name)) {
        snprintf(name, sizeof name, "%.*s", STR_ARG(zone));
        snprintf(path, sizeof path, "%s/%s", folder ? folder : "/usr/share/zoneinfo", name);
        if (access(path, R_OK)) {
            log_print(STDERR_FILENO,
                      "crocket: -Duser.timezone=%s in JAVA_OPT has no effect: %s does not exist; install tzdata\n",
                      name, path);
            return;
        }
    }
    setenv("TZ", name, 1);
    tzset();
}

int java_options_before(struct server_conf *c, struct err *err)
{
    use_zone(java_option("user.timezone"));
    for (size_t i = 0; i < sizeof variables / sizeof variables[0]; i++) {
        struct str value = java_option(variables[i].name);
        if (value.len == 0)
            continue;
        char *text = str_dupz(value);
        c->no_memory |= text == NULL || setenv(variables[i].variable, text, 1);
        free(text);
    }
    struct str accounts = java_option("rocketmq.acl.plain.file");
    if (accounts.len)
        log_print(STDERR_FILENO,
                  "crocket: -Drocketmq.acl.plain.file in JAVA_OPT has no effect: move %.*s to conf/plain_acl.yml\n",
                  STR_ARG(accounts));
    return set_keys(c, false, err);
}

/* Replaces the separator in a list of folders with commas. */
static int use_commas(struct server_conf *c, char **folders, struct str splitter, struct err *err)
{
    struct str rest = str_from(*folders);
    struct buf list = {0};
    if (rest.len == 0)
        return 0;
    if (strchr(*folders, ','))
        return err_set(err, EINVAL,
                       "-D" SPLITTER "=%.*s in JAVA_OPT: folders with a comma in their names cannot be used: %s",
                       STR_ARG(splitter), *folders);
    for (ptrdiff_t at; (at = str_find(rest, splitter)) >= 0; rest = str_skip(rest, (size_t)at + splitter.len)) {
        buf_add(&list, rest.ptr, (size_t)at);
        buf_add_byte(&list, ',');
    }
    buf_add_str(&list, rest);
    server_conf_text(c, folders, server_conf_ended(&list));
    buf_free(&list);
    return 0;
}

int java_options_after(struct server_conf *c, struct err *err)
{
    struct str splitter = java_option(SPLITTER);
    if (splitter.len && !str_eqz(splitter, ",") &&
        (use_commas(c, &c->store.storePathCommitLog, splitter, err) ||
         use_commas(c, &c->store.readOnlyCommitLogStorePaths, splitter, err)))
        return -1;
    return set_keys(c, true, err);
}
