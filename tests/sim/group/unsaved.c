/* A new service that changes tables gets a row. */
#include "unsaved.h"

#include "broker/access/users.h"
#include "broker/admin/group_admin.h"
#include "broker/admin/offset_admin.h"
#include "broker/admin/static_topic.h"
#include "broker/admin/topic_admin.h"
#include "broker/pop/assignment.h"

#define NAME    STR_LIT("unsaved")
#define SUBJECT STR_LIT("User:unsaved")

static const struct net_address no_peer;
static const struct caller admin = {.peer = &no_peer};

static bool update_topic(struct broker *b, struct refusal *no)
{
    const struct topic_config c = TOPIC_CONFIG_DEFAULT(NAME);
    return topics_update(b, &admin, &c, 1, no);
}

static bool update_static_topic(struct broker *b, struct refusal *no)
{
    const struct topic_config c = TOPIC_CONFIG_DEFAULT(STR_LIT("fixed"));
    const struct topic_queue_mapping m = {.topic = c.name, .bname = str_from(b->conf->brokerName), .epoch = 1};
    return static_topic_update(b, &admin, &c, &m, true, no);
}

static bool update_group(struct broker *b, struct refusal *no)
{
    const struct group_config g = GROUP_CONFIG_DEFAULT(NAME);
    return groups_update(b, &admin, &g, 1, no);
}

static bool forbid(struct broker *b, struct refusal *no)
{
    bool readable;
    return group_reading(b, &admin, NAME, NAME, GROUP_READING_FORBIDDEN, &readable, no);
}

static bool reset(struct broker *b, struct refusal *no)
{
    const struct reset_args args = {.group = NAME, .topic = NAME, .queue_id = -1, .offset = -1, .timestamp = -1};
    struct arena a = {0};
    struct queue_offset *queues;
    size_t n;
    bool done = offsets_reset(b, &admin, &args, &a, &queues, &n, no);
    arena_free(&a);
    return done;
}

static bool copy_positions(struct broker *b, struct refusal *no)
{
    return offsets_clone(b, &admin, NAME, NAME, NAME, true, no);
}

static bool set_mode(struct broker *b, struct refusal *no)
{
    return request_mode_set(b, &admin, NAME, NAME, STR_LIT("POP"), 1, no);
}

static bool create_user(struct broker *b, struct refusal *no)
{
    const struct user_info u = {NAME, STR_LIT("secret"), STR_LIT("Normal"), STR_LIT("enable")};
    return access_create_user(b->access, &admin, &u, no);
}

static bool update_user(struct broker *b, struct refusal *no)
{
    const struct user_info u = {.username = NAME, .password = STR_LIT("other")};
    return access_update_user(b->access, &admin, &u, no);
}

static bool delete_user(struct broker *b, struct refusal *no)
{
    return access_delete_user(b->access, &admin, NAME, no);
}

static bool remove_group(struct broker *b, struct refusal *no)
{
    return groups_remove(b, &admin, &NAME, 1, true, no);
}

static bool remove_topic(struct broker *b, struct refusal *no)
{
    return topics_remove(b, &admin, &NAME, 1, no);
}

/* Later ones need what earlier ones have made. */
static const struct {
    const char *what;
    bool (*change)(struct broker *b, struct refusal *no);
} changes[] = {
    {"a topic", update_topic},
    {"a static topic", update_static_topic},
    {"a group", update_group},
    {"what a group may read", forbid},
    {"positions", reset},
    {"copied positions", copy_positions},
    {"a request mode", set_mode},
    {"a user", create_user},
    {"a password", update_user},
    {"a deleted user", delete_user},
    {"a deleted group", remove_group},
    {"a deleted topic", remove_topic},
};

static bool ended;

static void make_all(void *arg)
{
    struct machine *m = arg;
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        struct refusal no = {0};
        CHECK(!changes[i].change(m->broker, &no), "success for %s, which the disk has refused", changes[i].what);
        CHECK(strstr(no.text, "Input/output error"), "%s: refused because \"%s\"", changes[i].what, no.text);
    }
    ended = true;
}

void unsaved_changes(struct machine *m)
{
    fibre_start(m, "admin", make_all, m);
    sim_run(10000 * MS);
    CHECK(ended, "changes that cannot be saved are not answered");
}
