/*
 * The clients and operators of "./dev search cluster", and the check of what they were told. They begin at once.
 *
 * usage: cluster_load HISTORY NAMESRV NAMESRV NAMESRV
 *
 * Each line of the standard input is a command, and gets one line in response:
 *
 *   mark         a fault begins
 *   power-lost   all machines lose their power now
 *   pulse        for each group since the mark: first and last acknowledgement (monotonic clock), longest pause; in ms
 *   check        ends the load and reads all replicas: "good SENT ACKNOWLEDGED READ STORED", or "wrong" and the reason
 */
#include "base/log.h"
#include "server/cluster/history.h"
#include "server/cluster/operators.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>

enum { COPY_MS = 60000, TABLES_MS = 15000 };

static void print_pulse(struct clients *c)
{
    struct pulse p = clients_pulse(c);
    for (int g = 0; g < GROUPS; g++)
        printf("%" PRId64 " %" PRId64 " %" PRId64 " ", p.first[g], p.last[g], p.pause[g]);
}

static int compare(struct clients *c, struct operators *o, struct history_counts *n, struct err *err)
{
    if (clients_read_all(c, COPY_MS, err))
        return -1;
    if (fseek(c->history, 0, SEEK_SET))
        return err_set(err, errno, "the history cannot be read again");
    return history_check(c->history, n, err) || operators_check(o, TABLES_MS, err) ? -1 : 0;
}

/* Returns whether the last command was "check". */
static bool obey(struct clients *c, struct operators *o)
{
    char line[32];
    while (fgets(line, sizeof line, stdin)) {
        if (strcmp(line, "check\n") == 0)
            return true;
        if (strcmp(line, "mark\n") == 0)
            clients_mark(c);
        else if (strcmp(line, "power-lost\n") == 0)
            operators_power_lost(o);
        else
            print_pulse(c);
        putchar('\n');
        fflush(stdout);
    }
    return false;
}

int main(int argc, char **argv)
{
    static struct clients c;
    static struct operators o;
    struct history_counts n;
    struct err err;
    if (argc != 2 + MACHINES) {
        fputs("usage: cluster_load HISTORY NAMESRV NAMESRV NAMESRV\n", stderr);
        return 2;
    }
    c.namesrvs = o.namesrvs = argv + 2;
    c.history = fopen(argv[1], "w+");
    if (c.history == NULL) {
        perror(argv[1]);
        return 2;
    }
    log_set_fd(-1);
    signal(SIGPIPE, SIG_IGN);
    clients_begin(&c);
    operators_begin(&o);
    bool checks = obey(&c, &o);
    clients_end(&c);
    operators_end(&o);
    if (checks && compare(&c, &o, &n, &err))
        printf("wrong %s\n", err.text);
    else if (checks)
        printf("good %" PRId64 " %" PRId64 " %" PRId64 " %" PRId64 "\n", n.sent, n.acknowledged, n.read, n.stored);
    return fclose(c.history) ? 2 : 0;
}
