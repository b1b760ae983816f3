/* Options that a command of "crocket admin" would ignore. Scripts for mqadmin pass many of them, so they get a warning. */
#include "admin/admin_int.h"
#include "admin/option_rules.h"

#include <stdio.h>

static const struct {
    const char *commands; /* separated by spaces; NULL: all */
    struct option_rule rules[3];
} table[] = {
    {NULL, {{"clusterName cluster", .not_with = "--brokerAddr"}}},
    {"consumerProgress", {{"topicName", .only = "--groupName"}, {"showClientIP", .only = "--groupName"}}},
    {"queryMsgById queryMsgByUniqueKey",
     {{"clientId", .only = "--consumerGroup"}, {"consumerGroup", .only = "--clientId"}}},
    {"switchMaster",
     {{"machine", .not_with = "--brokerName --brokerId", .refused = true}, {"wait timeout", .only = "--machine"}}},
    {"updateBrokerConfig", {{"updateAllBroker", .not_with = "--brokerAddr"}}},
};

int admin_check_ignored(const struct admin *a, struct err *err)
{
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
        if ((table[i].commands == NULL || str_has_item(str_from(table[i].commands), ' ', str_from(a->command->name))) &&
            option_rules_warn(&a->args, table[i].rules, err))
            return -1;
    for (size_t i = 0; i < a->args.given_count; i++) {
        const struct arg_option *o = a->args.given[i].option;
        if (str_starts(str_from(o->help), STR_LIT("ignored")))
            fprintf(stderr, "crocket: warning: -%s is %s\n", o->brief ? o->brief : o->name, o->help);
    }
    return 0;
}
