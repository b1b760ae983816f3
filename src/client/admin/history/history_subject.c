/* Finds out which consumer group an event is about. Brokers store events as words for people, so this reads those. */
#include "client/admin/history/history.h"

#include "message/topic_names.h"

/* Returns whether a changed object, such as "group a, b and 7 more", is of this kind and has the name prefix + name. */
static bool lists(struct str object, const char *kind, struct str prefix, struct str name)
{
    struct str word, one;
    if (!str_split(&object, ' ', &word) || !str_eqz(word, kind))
        return false;
    while (str_item(&object, ',', &word)) {
        word = str_trim(word);
        if (str_split(&word, ' ', &one) && str_starts(one, prefix) && str_eq(str_skip(one, prefix.len), name))
            return true;
    }
    return false;
}

/* A pop's retry topic has more in its name, which cannot be told from the name of another group. */
bool rmq_event_changes_group_topic(const struct rmq_event *e, struct str group)
{
    return e->id == EVENT_CHANGED && (lists(e->words[1], "topic", STR_LIT(RETRY_PREFIX), group) ||
                                      lists(e->words[1], "topic", STR_LIT(DEAD_LETTER_PREFIX), group));
}

/* text: from discard_record_describe. */
static bool is_discard_of(struct str text, struct str group)
{
    const struct str before = STR_LIT(" for the group ");
    ptrdiff_t at = str_find(text, before);
    struct str rest = at < 0 ? STR_NULL : str_skip(text, (size_t)at + before.len), name;
    return str_split(&rest, ':', &name) && str_eq(name, group);
}

bool rmq_event_is_of_group(const struct rmq_event *e, struct str group)
{
    if (e->id == EVENT_GROUP_LEFT || e->id == EVENT_GROUP_BACK || e->id == EVENT_EXPIRED)
        return str_eq(e->words[0], group);
    if (e->id == EVENT_DISCARDED || e->id == EVENT_LOST)
        return is_discard_of(e->words[1], group);
    return e->id == EVENT_CHANGED &&
           (lists(e->words[1], "group", STR_LIT(""), group) || rmq_event_changes_group_topic(e, group));
}
