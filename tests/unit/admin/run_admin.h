/*
 * Commands of the admin tool before a cluster of canned answers: RUN(answers, "topicList --json"), then look at
 * `printed`, `exit_code` and `asked`.
 */
#ifndef CROCKET_TESTS_UNIT_ADMIN_RUN_ADMIN_H
#define CROCKET_TESTS_UNIT_ADMIN_RUN_ADMIN_H

#include "admin/admin.h"
#include "message/message.h"
#include "unit/canned_server.h"
#include "unit/printed.h"

#include <time.h>

static struct canned_server server;
static const char *printed;
static int exit_code;
static const char *asked;

/* Runs a command with the words of a line ('_' stands for a space within a word) before a server of its own. */
static inline void run(const struct canned_answer *answers, size_t count, const char *line)
{
    char copy[1024];
    char self[] = "admin", *argv[64] = {self}, *save;
    int argc = 1;
    buf_free(&server.asked);
    canned_start(&server, answers, count);
    setenv("NAMESRV_ADDR", server.address, 1);
    snprintf(copy, sizeof copy, "%s", line);
    for (char *word = strtok_r(copy, " ", &save); word; word = strtok_r(NULL, " ", &save)) {
        for (char *p = word; *p; p++)
            *p = *p == '_' ? ' ' : *p;
        argv[argc++] = strcmp(word, "HERE") == 0 ? server.address : word;
    }
    const struct printed p = printed_begin(true);
    exit_code = admin_main(argc, argv);
    printed = printed_end(&p);
    asked = canned_stop(&server);
}
#define RUN(answers, line) run(answers, sizeof(answers) / sizeof((answers)[0]), line)

static inline void has(const char *where, const char *what)
{
    if (strstr(where, what) == NULL)
        fail_msg("\"%s\" is not in:\n%s", what, where);
}

static inline int count(const char *where, const char *what)
{
    int n = 0;
    for (const char *p = where; (p = strstr(p, what)); p += strlen(what))
        n++;
    return n;
}

#define ROUTE                                                                                                          \
    {                                                                                                                  \
        REQ_GET_ROUTEINFO_BY_TOPIC, .body = "{'brokerDatas':[{'brokerAddrs':{0:'HERE'},'brokerName':'b1',"             \
                                            "'cluster':'C'}],'queueDatas':[{'brokerName':'b1','perm':6,"               \
                                            "'readQueueNums':2,'writeQueueNums':2}]}"                                  \
    }
#define CLUSTER                                                                                                        \
    {                                                                                                                  \
        REQ_GET_BROKER_CLUSTER_INFO, .body = "{'brokerAddrTable':{"                                                    \
                                             "'b1':{'brokerAddrs':{0:'HERE'},'brokerName':'b1','cluster':'C'},"        \
                                             "'b2':{'brokerAddrs':{0:'HERE'},'brokerName':'b2','cluster':'C'}},"       \
                                             "'clusterAddrTable':{'C':['b1','b2']}}"                                   \
    }
#define ONE_BROKER                                                                                                     \
    {                                                                                                                  \
        REQ_GET_BROKER_CLUSTER_INFO, .body = "{'brokerAddrTable':{"                                                    \
                                             "'b1':{'brokerAddrs':{0:'HERE'},'brokerName':'b1','cluster':'C'}},"       \
                                             "'clusterAddrTable':{'C':['b1']}}"                                        \
    }

#endif
