/* Values in the JSON lists of updateTopicList and updateSubGroupList that brokers replace by a default. */
#ifndef CROCKET_ADMIN_LIST_VALUES_H
#define CROCKET_ADMIN_LIST_VALUES_H

#include "base/json/json.h"

/* Refuses a number or boolean of the entries that cannot be read, such as "n/a" or null. name: the
 * member with an entry's name. numbers, booleans: members, separated by commas. */
int list_check_values(const struct json *list, const char *name, const char *numbers, const char *booleans,
                      struct err *err);

#endif
