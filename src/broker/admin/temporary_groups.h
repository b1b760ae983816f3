/* Deletes the groups that match the setting temporaryGroups, a day after their last use. On a master; may block. */
#ifndef CROCKET_BROKER_ADMIN_TEMPORARY_GROUPS_H
#define CROCKET_BROKER_ADMIN_TEMPORARY_GROUPS_H

struct broker;
struct offset_holding;
struct map;

/* Call about once a minute, with all holdings. `used` belongs to this function, and its values are freed with free().
 * Whenever it is emptied, the day begins again for all groups. */
void temporary_groups_expire(struct broker *b, const struct offset_holding *all, struct map *used);

#endif
