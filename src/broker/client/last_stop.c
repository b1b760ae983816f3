/* The notes are "TOPIC@GROUP": 1 without a filter; "GROUP": the number of members; "GROUP CLIENT_ID": 1. */
#include "broker/client/last_stop.h"

#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/filter/consumer_filter.h"
#include "broker/offset/consumer_offset.h"

enum { KEY_MAX = 600 };

static void note_members(struct broker *b, struct str group)
{
    struct arena a = {0};
    struct consumer_client *members;
    char key[KEY_MAX];
    size_t n;
    consumer_clients(b->consumers, group, &a, &members, &n);
    consumer_filters_set_note(b->filters, group, n > 1 ? n : 0);
    for (size_t i = 0; n > 1 && i < n; i++)
        consumer_filters_set_note(b->filters, str_pair(key, sizeof key, group, ' ', members[i].client_id), 1);
    arena_free(&a);
}

static bool note_row(void *broker, const struct offset_row *row)
{
    struct broker *b = broker;
    char key[KEY_MAX];
    struct subscription *s = consumer_subscription(b->consumers, row->group, row->topic, NULL);
    if (s == NULL)
        return true;
    consumer_filters_set_note(b->filters, str_pair(key, sizeof key, row->topic, '@', row->group),
                              s->all && !s->class_filter);
    subscription_release(s);
    if (consumer_filters_note(b->filters, row->group) == 0)
        note_members(b, row->group);
    return true;
}

void last_stop_note(struct broker *b)
{
    consumer_filters_begin_notes(b->filters);
    offset_each_row(b->offsets, note_row, b);
}

bool last_stop_was_unfiltered(struct broker *b, struct str topic, struct str group)
{
    char key[KEY_MAX];
    return consumer_filters_note(b->filters, str_pair(key, sizeof key, topic, '@', group));
}

bool last_stop_awaits_members(struct broker *b, struct str group)
{
    struct arena a = {0};
    struct consumer_client *members;
    char key[KEY_MAX];
    size_t n, before = consumer_filters_note(b->filters, group);
    bool awaits = false;
    if (before == 0 || atomic_load(&b->is_stopping))
        return false;
    consumer_clients(b->consumers, group, &a, &members, &n);
    if (n >= before)
        consumer_filters_set_note(b->filters, group, 0);
    /* If all are new, the application was restarted too. */
    for (size_t i = 0; n < before && i < n && !awaits; i++)
        awaits = consumer_filters_note(b->filters, str_pair(key, sizeof key, group, ' ', members[i].client_id));
    arena_free(&a);
    return awaits;
}
