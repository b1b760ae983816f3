/*
 * How the possible words are found:
 *
 *   1. Find the subcommand. "mqadmin" means "crocket admin", and a line that begins with an option means the server.
 *   2. Read options and commands from the subcommand's own --help.
 *   3. Look at the previous word: after an option that takes a value, offer values; otherwise options, commands or the
 *      words of the usage line.
 *
 * Names of topics, groups and brokers come from the servers, with 80 ms for each answer. Without an answer nothing is
 * offered: completion never prints an error.
 */
#include "admin/admin.h"
#include "cli/completion/completion.h"
#include "cli/context/context.h"
#include "cli/help/manual.h"
#include "client/admin/access.h"
#include "client/admin/group.h"
#include "client/route.h"
#include "message/topic_names.h"

#include <stdio.h>
#include <stdlib.h>

enum { TIMEOUT_MS = 80, WORDS_MAX = 128 };

struct typed {
    struct str word; /* incomplete word */
    struct buf *out;
    struct rmq_client client;
};

/* Returns whether a name has no characters that are special to a shell. Other names are not offered, as they come from
 * servers and may be malicious. */
static bool is_harmless(struct str s)
{
    for (size_t i = 0; i < s.len; i++)
        if (strchr("0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_%:@", s.ptr[i]) == NULL ||
            s.ptr[i] == '\0')
            return false;
    return s.len > 0;
}

static void offer(struct typed *t, struct str word, const char *about)
{
    if (!str_starts(word, t->word) || !is_harmless(word))
        return;
    buf_add_str(t->out, word);
    if (about && *about)
        buf_printf(t->out, "\t%s", about);
    buf_add_lit(t->out, "\n");
}

/* ---- names that servers know ---- */

static void topics(struct typed *t)
{
    struct str *names;
    size_t n;
    if (rmq_topics(&t->client, &names, &n, IGNORED))
        return;
    for (size_t i = 0; i < n; i++)
        if (!topic_is_derived(names[i]))
            offer(t, names[i], NULL);
}

static void groups(struct typed *t)
{
    struct group_config_wrapper all;
    struct rmq_brokers masters;
    if (rmq_masters(&t->client, NULL, &masters, IGNORED) ||
        rmq_group_configs(&t->client, masters.items[0].address, &all, IGNORED))
        return;
    for (size_t i = 0; i < all.group_count; i++)
        if (!rmq_is_system_group(all.groups[i].name))
            offer(t, all.groups[i].name, NULL);
}

static void users(struct typed *t)
{
    struct user_info *all;
    struct rmq_brokers masters;
    size_t n;
    if (rmq_masters(&t->client, NULL, &masters, IGNORED) ||
        rmq_users(&t->client, masters.items[0].address, STR_NULL, &all, &n, IGNORED))
        return;
    for (size_t i = 0; i < n; i++)
        offer(t, all[i].username, NULL);
}

static void clusters(struct typed *t)
{
    struct cluster_info info;
    if (rmq_cluster(&t->client, &info, IGNORED))
        return;
    for (size_t i = 0; i < info.cluster_count; i++)
        offer(t, info.clusters[i].cluster, NULL);
}

static void brokers(struct typed *t, bool addresses)
{
    struct cluster_info info;
    if (rmq_cluster(&t->client, &info, IGNORED))
        return;
    for (size_t i = 0; i < info.broker_count; i++) {
        if (!addresses)
            offer(t, info.brokers[i].broker_name, NULL);
        for (size_t k = 0; addresses && k < info.brokers[i].addr_count; k++)
            offer(t, info.brokers[i].addrs[k].addr, NULL);
    }
}

static void broker_names(struct typed *t)
{
    brokers(t, false);
}

static void broker_addresses(struct typed *t)
{
    brokers(t, true);
}

static void contexts(struct typed *t)
{
    struct contexts all;
    if (contexts_load(&all, IGNORED) == 0)
        for (size_t i = 0; i < all.count; i++)
            offer(t, all.items[i].name, NULL);
    contexts_free(&all);
}

static void truths(struct typed *t)
{
    offer(t, STR_LIT("true"), NULL);
    offer(t, STR_LIT("false"), NULL);
}

static void files(struct typed *t)
{
    buf_add_lit(t->out, COMPLETE_FILES);
}

/* Functions that list values, chosen by the name of the value in the help and, if that is ambiguous, by the name of the
 * option. */
static const struct {
    const char *value, *option;
    void (*list)(struct typed *t);
} values[] = {
    {"TOPIC", "", topics},
    {"GROUP", "", groups},
    {"USER", "", users},
    {"CLUSTER", "", clusters},
    {"ADDR", "roker", broker_addresses},
    {"NAME", "roker", broker_names},
    {"NAME", "context", contexts},
    {"BOOL", "", truths},
    {"FILE", "", files},
    {"DIR", "", files},
};

static void offer_values(struct typed *t, struct str value, const char *option)
{
    const struct str whole = value;
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++)
        if (str_starts(value, str_from(values[i].value)) && strstr(option, values[i].option)) {
            values[i].list(t);
            return;
        }
    for (struct str one; str_find(whole, STR_LIT("|")) >= 0 && str_split(&value, '|', &one);)
        offer(t, one, NULL);
}

/* ---- parsing the command line ---- */

static const struct subcommand *find_subcommand(const struct subcommand *all, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(all[i].name, name) == 0)
            return &all[i];
    return NULL;
}

/* Returns the option that takes the next word as its value. */
static const struct arg_option *waiting_option(const struct own_help *h, const char *word)
{
    const char *name = word + strspn(word, "-");
    for (size_t i = 0; *word == '-' && i < h->option_count; i++) {
        const struct arg_option *o = &h->options[i];
        if (o->value && ((o->name && strcmp(o->name, name) == 0) || (o->brief && strcmp(o->brief, name) == 0)))
            return o;
    }
    return NULL;
}

static void offer_options(struct typed *t, const struct own_help *h)
{
    for (size_t i = 0; i < h->option_count; i++) {
        const struct arg_option *o = &h->options[i];
        char text[128];
        snprintf(text, sizeof text, "%s%s", o->name ? "--" : "-", o->name ? o->name : o->brief);
        offer(t, str_from(text), o->help);
    }
}

/* Offers the words that follow the subcommand in its usage line, such as "crocket bench produce|consume [OPTIONS]". */
static void offer_plain(struct typed *t, const struct own_help *h, const struct subcommand *s, size_t at)
{
    struct str rest = h->usage, word = STR_LIT("");
    for (size_t i = 0; i < at + 3; i++)
        if (!str_split(&rest, ' ', &word))
            return;
    if (at == 0 && h->command_count) {
        for (size_t i = 0; i < h->command_count; i++)
            offer(t, str_from(h->commands[i].name), h->commands[i].about);
        return;
    }
    if (str_starts(word, STR_LIT("[")))
        word = str_skip(word, 1);
    offer_values(t, word, s->name);
}

static bool is_command(const struct own_help *h, const char *word)
{
    for (size_t i = 0; i < h->command_count; i++)
        if (str_ieq(str_from(h->commands[i].name), str_from(word)))
            return true;
    return false;
}

/* Completes the words after "crocket SUBCOMMAND". argv[0] is the subcommand; the last word is still being typed. */
static void complete_behind(struct typed *t, const struct subcommand *s, int argc, char **argv)
{
    const struct arg_option *waiting = NULL;
    struct own_help h;
    size_t plain = 0;
    own_help_read(&h, s, NULL);
    bool has_command = s->is_client && argc > 2 && is_command(&h, argv[1]); /* true for "crocket admin COMMAND" */
    if (has_command) {
        own_help_free(&h);
        own_help_read(&h, s, argv[1]);
    }
    for (int i = 1; i < argc - 1; i++) {
        if (waiting && waiting->name && strcmp(waiting->name, "namesrvAddr") == 0)
            t->client.namesrv = argv[i];
        bool is_value = waiting != NULL;
        waiting = is_value ? NULL : waiting_option(&h, argv[i]);
        plain += !is_value && argv[i][0] != '-';
    }
    if (waiting)
        offer_values(t, str_from(waiting->value), waiting->name ? waiting->name : waiting->brief);
    else if (str_starts(t->word, STR_LIT("-")) || (has_command && (plain > 1 || s->run == admin_main)))
        offer_options(t, &h);
    else
        offer_plain(t, &h, s, plain);
    own_help_free(&h);
}

void completion_words(const struct subcommand *all, size_t count, int argc, char **words, struct buf *out)
{
    static char admin[] = "admin";
    const char *slash = argc ? strrchr(words[0], '/') : NULL;
    struct typed t = {.out = out};
    char *argv[WORDS_MAX + 1];
    const bool helps = argc > 2 && strcmp(words[1], "help") == 0;
    if (helps) { /* complete "crocket help admin" like "crocket admin" */
        argc--;
        words++;
    }
    if (argc < 2 || argc > WORDS_MAX)
        return;
    t.word = str_from(words[argc - 1]);
    bool is_mqadmin = strcmp(slash ? slash + 1 : words[0], "mqadmin") == 0;
    if (argc == 2 && !is_mqadmin && words[1][0] != '-') {
        for (size_t i = 0; i < count; i++)
            offer(&t, str_from(all[i].name), all[i].about);
        for (size_t i = 0; helps && manual_name(i).len; i++)
            offer(&t, manual_name(i), "page of the manual");
        return;
    }
    /* The subcommand can be missing: "crocket --data DIR" runs the server. */
    int from = !is_mqadmin && words[1][0] != '-';
    memcpy(argv, words + from, (size_t)(argc - from) * sizeof *argv);
    argc -= from;
    argv[argc] = NULL;
    if (is_mqadmin)
        argv[0] = admin;
    const struct subcommand *s = find_subcommand(all, count, from || is_mqadmin ? argv[0] : all[0].name);
    if (s == NULL)
        return;
    if (s->is_client && argc > 1) {
        char *last = argv[argc - 1];
        int before = argc - 1; /* the last word is incomplete */
        argv[before] = NULL;
        context_enter(s, &before, argv, IGNORED);
        argv[before] = last;
        argc = before + 1;
        argv[argc] = NULL;
    }
    if (rmq_init_tool(&t.client, NULL, TIMEOUT_MS, IGNORED))
        return;
    complete_behind(&t, s, argc, argv);
    rmq_free(&t.client);
}
