/*
 * Reads the files under conf/acl, then plain_acl.yml. If a name occurs twice, the first account is used.
 *
 * An account becomes a user with two policies: Custom from topicPerms and groupPerms, Default from defaultTopicPerm and
 * defaultGroupPerm. Its white list becomes address ranges: 10.1.{2,3}.* is 10.1.2.0/24 and 10.1.3.0/24.
 *
 * The first invalid value ends the reading with an error that has file and line.
 */
#include "broker/access/plain_acl.h"

#include "message/topic_names.h"
#include "os/fs.h"
#include <errno.h>
#include <stdlib.h>
#include <yaml.h>

enum { FILE_MAX = 16 << 20, FILES_MAX = 1000 };

/* ---- the files ---- */

struct files {
    const char *paths[FILES_MAX];
    size_t count;
    struct arena arena;
    uint64_t state;
};

static void add_file(struct files *f, const char *path)
{
    const struct fs *fs = fs_real();
    struct fs_stat st;
    if (f->count == FILES_MAX || fs->stat(fs, path, &st) || st.is_dir)
        return;
    char *copy = arena_strz(&f->arena, str_from(path));
    if (copy == NULL)
        return;
    /* Whether the file can be opened is part of the fingerprint: it can become readable without a new time or size. */
    int fd = fs->open(fs, path, FS_READ);
    f->state += fd >= 0;
    if (fd >= 0)
        fs->close(fs, fd);
    f->paths[f->count++] = copy;
    f->state = f->state * 31 + str_hash(str_from(path)) + (uint64_t)st.size * 7 + (uint64_t)st.mtime_ms;
}

static bool is_yaml(const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot && (strcmp(dot, ".yml") == 0 || strcmp(dot, ".yaml") == 0);
}

static void add_folder(struct files *f, const char *folder)
{
    char path[FS_PATH_SIZE], **names;
    size_t n;
    for (int dirs = 0; dirs < 2; dirs++) {
        if (fs_list_sorted(fs_real(), folder, dirs, &names, &n))
            continue;
        for (size_t i = 0; i < n; i++) {
            if (fs_path(path, "%s/%s", folder, names[i]))
                continue;
            if (dirs)
                add_folder(f, path);
            else if (is_yaml(names[i]))
                add_file(f, path);
        }
        fs_names_free(names, n);
    }
}

static void find_files(struct files *f, const char *conf)
{
    char path[FS_PATH_SIZE];
    if (fs_path(path, "%s/acl", conf) == 0)
        add_folder(f, path);
    if (fs_path(path, "%s/plain_acl.yml", conf) == 0)
        add_file(f, path);
}

uint64_t plain_acl_state(const char *conf)
{
    static const struct files none;
    struct files *f = malloc(sizeof *f);
    if (f == NULL)
        return 0;
    *f = none;
    find_files(f, conf);
    uint64_t state = f->state;
    arena_free(&f->arena);
    free(f);
    return state;
}

/* ---- addresses ---- */

/* Parses one part of an address: "7", "*", "7-9", "{7,9}". Returns false if it is invalid. */
static bool read_part(struct str part, uint8_t values[256], int *count)
{
    struct str rest = part, one;
    int32_t from, to;
    *count = 0;
    if (str_eqz(part, "*")) {
        *count = 256;
        return true;
    }
    if (part.len > 2 && part.ptr[0] == '{' && part.ptr[part.len - 1] == '}')
        rest = str_make(part.ptr + 1, part.len - 2);
    while (str_split(&rest, ',', &one)) {
        struct str first;
        one = str_trim(one);
        bool range = str_split(&one, '-', &first) && one.len > 0;
        if (!str_to_i32(str_trim(first), &from) || (range && !str_to_i32(str_trim(one), &to)))
            return false;
        to = range ? to : from;
        if (from < 0 || to > 255 || from > to || *count + to - from >= 256)
            return false;
        while (from <= to)
            values[(*count)++] = (uint8_t)from++;
    }
    return *count > 0;
}

struct growing {
    struct arena *arena;
    struct address_range *list;
    size_t count, cap;
};

static bool grow(struct growing *g, const char *text)
{
    if (g->count == g->cap) {
        size_t cap = g->cap ? 2 * g->cap : 16;
        struct address_range *list = arena_alloc(g->arena, cap * sizeof *list);
        if (list == NULL)
            return false;
        if (g->count)
            memcpy(list, g->list, g->count * sizeof *list);
        g->list = list;
        g->cap = cap;
    }
    return address_range_read(&g->list[g->count], str_from(text)) && ++g->count;
}

/* Adds the addresses for the parts from index `at` on. After a "*" only "*" may follow. */
static bool expand(struct growing *g, const struct str parts[4], int at, const char *before)
{
    char text[32];
    uint8_t values[256];
    int n;
    if (at == 4)
        return grow(g, before);
    if (!read_part(parts[at], values, &n))
        return false;
    if (n == 256) {
        for (int i = at; i < 4; i++)
            if (!str_eqz(parts[i], "*"))
                return false;
        snprintf(text, sizeof text, "%s%s/%d", before, (const char *const[]){"0.0.0.0", ".0.0.0", ".0.0", ".0"}[at],
                 8 * at);
        return grow(g, text);
    }
    for (int i = 0; i < n; i++) {
        snprintf(text, sizeof text, "%s%s%d", before, at ? "." : "", values[i]);
        if (!expand(g, parts, at + 1, text))
            return false;
    }
    return true;
}

static bool add_address(struct growing *g, struct str text)
{
    struct str parts[4], rest = text;
    int n = 0;
    if (str_eqz(text, "*"))
        return grow(g, "0.0.0.0/0") && grow(g, "::/0");
    if (text.len && memchr(text.ptr, ':', text.len)) {
        char copy[64];
        snprintf(copy, sizeof copy, "%.*s", STR_ARG(text));
        return grow(g, copy);
    }
    while (n < 4 && str_split(&rest, '.', &parts[n]))
        n++;
    return n == 4 && rest.len == 0 && expand(g, parts, 0, "");
}

bool white_list_read(struct arena *a, struct str text, struct white_list *out)
{
    /* Since cap equals count, the first added address makes a copy of the list, which must not be changed in place. */
    struct growing g = {a, (struct address_range *)(uintptr_t)out->list, out->count, out->count};
    /* A comma between braces does not end an address. */
    while (text.len) {
        size_t end = 0;
        for (int depth = 0; end < text.len && (text.ptr[end] != ',' || depth); end++)
            depth += (text.ptr[end] == '{') - (text.ptr[end] == '}');
        struct str one = str_trim(str_make(text.ptr, end));
        if (one.len && !add_address(&g, one))
            return false;
        text = str_skip(text, end + 1);
    }
    *out = (struct white_list){g.list, g.count};
    return true;
}

/* ---- one file ---- */

struct acl_reading {
    struct arena *arena;
    yaml_document_t doc;
    const char *path;
    struct err *err;
};

static int wrong(const struct acl_reading *r, const yaml_node_t *at, const char *what, struct str value)
{
    return err_set(r->err, EINVAL, "%s, line %zu: %s '%.*s'", r->path, at ? at->start_mark.line + 1 : 1, what,
                   STR_ARG(value));
}

/* Returns whether a value is null. Java's broker writes members without a value like this when it changes the file
 * (updateAclConfig). */
static bool is_null(const yaml_node_t *n, struct str text)
{
    static const char *const words[] = {"null", "Null", "NULL", "~"};
    for (size_t i = 0; n->data.scalar.style == YAML_PLAIN_SCALAR_STYLE && i < sizeof words / sizeof words[0]; i++)
        if (str_eqz(text, words[i]))
            return true;
    return false;
}

/* Returns the text of a YAML node; null if it has none. */
static struct str text_of(const yaml_node_t *n)
{
    if (n == NULL || n->type != YAML_SCALAR_NODE)
        return STR_NULL;
    struct str text = str_trim(str_make(n->data.scalar.value, n->data.scalar.length));
    return is_null(n, text) ? STR_NULL : text;
}

/* Finds a member by name. If the name occurs several times, the last member counts, as in Java. */
static yaml_node_t *member(struct acl_reading *r, const yaml_node_t *map, const char *name)
{
    yaml_node_t *found = NULL;
    if (map == NULL || map->type != YAML_MAPPING_NODE)
        return NULL;
    for (const yaml_node_pair_t *p = map->data.mapping.pairs.start; p < map->data.mapping.pairs.top; p++)
        if (str_ieq(text_of(yaml_document_get_node(&r->doc, p->key)), str_from(name)))
            found = yaml_document_get_node(&r->doc, p->value);
    return found;
}

/* Returns the number of elements of a list, and sets *out to the element at index `at`. A single value counts as a list
 * of one. */
static size_t elements(struct acl_reading *r, yaml_node_t *n, size_t at, yaml_node_t **out)
{
    if (n == NULL || (n->type == YAML_SCALAR_NODE && text_of(n).len == 0))
        return 0;
    if (n->type != YAML_SEQUENCE_NODE) {
        *out = n;
        return 1;
    }
    size_t count = (size_t)(n->data.sequence.items.top - n->data.sequence.items.start);
    if (at < count)
        *out = yaml_document_get_node(&r->doc, n->data.sequence.items.start[at]);
    return count;
}

static int read_white(struct acl_reading *r, yaml_node_t *list, struct white_list *out)
{
    yaml_node_t *one;
    for (size_t i = 0; i < elements(r, list, i, &one); i++)
        if (!white_list_read(r->arena, text_of(one), out))
            return wrong(r, one, "not an address for a white list:", text_of(one));
    return 0;
}

/* ---- permissions ---- */

enum { PUB = 1, SUB = 2, BOTH = 3 };
static const struct str action_names[] = {STR_LIT("Pub"), STR_LIT("Sub")},
                        other_actions[] = {STR_LIT("Get"), STR_LIT("List"), STR_LIT("Update"), STR_LIT("Pub"),
                                           STR_LIT("Sub")};

/* Parses "DENY", "PUB", "SUB" or "PUB|SUB". */
static int read_permission(struct acl_reading *r, const yaml_node_t *at, struct str text, int *out)
{
    struct str rest = text, one;
    *out = 0;
    while (str_split(&rest, '|', &one)) {
        one = str_trim(one);
        int bit = str_ieq(one, STR_LIT("PUB")) ? PUB : str_ieq(one, STR_LIT("SUB")) ? SUB : 0;
        if (bit == 0 && !str_ieq(one, STR_LIT("DENY")))
            return wrong(r, at, "a permission is DENY, PUB, SUB or PUB|SUB, not", text);
        *out |= bit;
    }
    return 0;
}

struct entries {
    struct policy_entry *list;
    size_t count;
};

static void add_entry(struct acl_reading *r, struct entries *e, const char *type, struct str name, int bits, bool allow)
{
    if (bits == 0)
        return;
    char *resource = arena_printf(r->arena, "%s:%.*s", type, STR_ARG(name));
    e->list[e->count++] = (struct policy_entry){
        .resource = str_from(resource ? resource : ""),
        .actions = bits == SUB ? &action_names[1] : action_names,
        .action_count = bits == BOTH ? 2 : 1,
        .decision = allow ? STR_LIT("Allow") : STR_LIT("Deny"),
    };
}

/* Converts a list like "topicA=PUB|SUB" to entries. Permissions that are not listed are denied, whatever the
 * default. */
static int read_resources(struct acl_reading *r, yaml_node_t *list, const char *type, struct entries *e)
{
    yaml_node_t *one;
    int bits;
    for (size_t i = 0; i < elements(r, list, i, &one); i++) {
        struct str text = text_of(one), name;
        const char *equals = text.len ? memchr(text.ptr, '=', text.len) : NULL;
        if (equals == NULL || equals == text.ptr)
            return wrong(r, one, "this is not NAME=PERMISSION:", text);
        name = str_trim(str_make(text.ptr, (size_t)(equals - text.ptr)));
        if (read_permission(r, one, str_trim(str_skip(text, (size_t)(equals + 1 - text.ptr))), &bits))
            return -1;
        add_entry(r, e, type, arena_str(r->arena, name), bits, true);
        add_entry(r, e, type, arena_str(r->arena, name), BOTH & ~bits, false);
    }
    return 0;
}

/* Converts a default permission to an entry. In RocketMQ 4 every account was allowed everything except sending,
 * consuming and administration. */
static int read_default(struct acl_reading *r, yaml_node_t *node, const char *resource, struct policy_entry *out)
{
    int bits = 0;
    if (text_of(node).len && read_permission(r, node, text_of(node), &bits))
        return -1;
    struct str *actions = arena_alloc(r->arena, 5 * sizeof *actions);
    if (actions == NULL)
        return err_set(r->err, ENOMEM, "out of memory for the accounts of %s", r->path);
    memcpy(actions, other_actions, sizeof other_actions);
    size_t n = 3;
    if (bits & PUB)
        actions[n++] = STR_LIT("Pub");
    if (bits & SUB)
        actions[n++] = STR_LIT("Sub");
    *out = (struct policy_entry){
        .resource = str_from(resource), .actions = actions, .action_count = n, .decision = STR_LIT("Allow")};
    return 0;
}

static int read_policies(struct acl_reading *r, yaml_node_t *account, struct plain_account *out)
{
    yaml_node_t *topics = member(r, account, "topicPerms"), *groups = member(r, account, "groupPerms"), *one;
    size_t most = 2 * (elements(r, topics, 0, &one) + elements(r, groups, 0, &one)) + 1;
    struct entries custom = {.list = arena_calloc(r->arena, most * sizeof *custom.list)};
    struct policy_entry *usual = arena_calloc(r->arena, 3 * sizeof *usual);
    struct policy *policies = arena_calloc(r->arena, 2 * sizeof *policies);
    if (custom.list == NULL || usual == NULL || policies == NULL)
        return err_set(r->err, ENOMEM, "out of memory for the accounts of %s", r->path);
    add_entry(r, &custom, "Topic", STR_LIT(TRACE_TOPIC), PUB, true);
    if (read_resources(r, topics, "Topic", &custom) || read_resources(r, groups, "Group", &custom) ||
        read_default(r, member(r, account, "defaultTopicPerm"), "Topic:*", &usual[0]) ||
        read_default(r, member(r, account, "defaultGroupPerm"), "Group:*", &usual[1]))
        return -1;
    usual[2] = (struct policy_entry){
        .resource = STR_LIT("Cluster:*"), .actions = other_actions, .action_count = 2, .decision = STR_LIT("Allow")};
    policies[0] = (struct policy){STR_LIT("Custom"), custom.list, custom.count};
    policies[1] = (struct policy){STR_LIT("Default"), usual, 3};
    out->acl.policies = policies;
    out->acl.policy_count = 2;
    return 0;
}

static int read_account(struct acl_reading *r, yaml_node_t *account, struct plain_account *out)
{
    struct str name = text_of(member(r, account, "accessKey")), secret = text_of(member(r, account, "secretKey"));
    if (name.len == 0 || secret.len == 0)
        return wrong(r, account, "an account needs accessKey and secretKey; one of them is missing for", name);
    bool admin = str_ieq(text_of(member(r, account, "admin")), STR_LIT("true"));
    out->user = (struct user_info){arena_str(r->arena, name), arena_str(r->arena, secret),
                                   admin ? STR_LIT("Super") : STR_LIT("Normal"), STR_LIT("enable")};
    out->acl.subject = str_from(arena_printf(r->arena, "User:%.*s", STR_ARG(name)));
    return read_white(r, member(r, account, "whiteRemoteAddress"), &out->white) || read_policies(r, account, out) ? -1
                                                                                                                  : 0;
}

static bool has_account(const struct plain_acl *acl, struct str name)
{
    for (size_t i = 0; i < acl->count; i++)
        if (str_eq(acl->accounts[i].user.username, name))
            return true;
    return false;
}

static int read_document(struct acl_reading *r, struct plain_acl *out)
{
    yaml_node_t *root = yaml_document_get_root_node(&r->doc), *list = member(r, root, "accounts"), *one;
    size_t n = elements(r, list, 0, &one);
    struct plain_account *accounts = arena_calloc(r->arena, (out->count + n + 1) * sizeof *accounts);
    if (accounts == NULL)
        return err_set(r->err, ENOMEM, "out of memory for the accounts of %s", r->path);
    if (out->count)
        memcpy(accounts, out->accounts, out->count * sizeof *accounts);
    out->accounts = accounts;
    if (read_white(r, member(r, root, "globalWhiteRemoteAddresses"), &out->white))
        return -1;
    for (size_t i = 0; i < n; i++) {
        struct plain_account account = {0};
        elements(r, list, i, &one);
        if (read_account(r, one, &account))
            return -1;
        if (!has_account(out, account.user.username)) /* if a name occurs twice, the first account counts */
            accounts[out->count++] = account;
    }
    return 0;
}

/* Returns whether a line contains a tab. The YAML parser only says that a character is not allowed there, and a tab is
 * invisible. */
static bool has_tab(struct str text, size_t line)
{
    struct str one = STR_NULL;
    for (line++; line && str_split(&text, '\n', &one); line--)
        continue;
    for (size_t i = 0; i < one.len && strchr(" \t", one.ptr[i]) && one.ptr[i]; i++)
        if (one.ptr[i] == '\t')
            return true;
    return false;
}

int plain_acl_parse(struct arena *a, const char *path, struct str text, struct plain_acl *out, struct err *err)
{
    struct acl_reading r = {.arena = a, .path = path, .err = err};
    yaml_parser_t parser;
    if (!yaml_parser_initialize(&parser))
        return err_set(err, ENOMEM, "out of memory for the accounts of %s", path);
    yaml_parser_set_input_string(&parser, (const unsigned char *)text.ptr, text.len);
    int rc;
    if (yaml_parser_load(&parser, &r.doc)) {
        rc = read_document(&r, out);
        yaml_document_delete(&r.doc);
    } else if (parser.error == YAML_READER_ERROR) { /* like RocketMQ's parser, it reads UTF-16 but no code page */
        rc = err_set(err, EINVAL, "%s is no UTF-8 text (%s at byte %zu): save it as UTF-8", path, parser.problem,
                     parser.problem_offset);
    } else {
        rc = err_set(err, EINVAL, "%s, line %zu: %s", path, parser.problem_mark.line + 1,
                     has_tab(text, parser.problem_mark.line)
                         ? "there is a tab before the text: YAML takes only spaces there"
                     : parser.problem ? parser.problem
                                      : "not valid YAML");
    }
    yaml_parser_delete(&parser);
    return rc;
}

static int read_file(struct arena *a, const char *path, struct plain_acl *out, struct err *err)
{
    char *text;
    size_t n;
    int rc = fs_load(fs_real(), path, FILE_MAX, &text, &n);
    if (rc)
        return err_sys(err, -rc, "cannot read %s", path);
    rc = plain_acl_parse(a, path, str_make(text, n), out, err);
    free(text);
    return rc;
}

int plain_acl_read(struct arena *a, const char *conf, struct plain_acl *out, struct err *err)
{
    static const struct files none;
    struct files *f = malloc(sizeof *f);
    *out = (struct plain_acl){0};
    if (f == NULL)
        return err_set(err, ENOMEM, "out of memory for the accounts in %s", conf);
    *f = none;
    find_files(f, conf);
    out->state = f->state;
    int rc =
        f->count
            ? 0
            : err_set(err, ENOENT,
                      "there are no accounts: neither %s/plain_acl.yml nor a .yml file in %s/acl. Put one there, or "
                      "set rocketmqHome to the folder that has conf with these files",
                      conf, conf);
    for (size_t i = 0; rc == 0 && i < f->count; i++)
        rc = read_file(a, f->paths[i], out, err);
    arena_free(&f->arena);
    free(f);
    return rc;
}
