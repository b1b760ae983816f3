/* "crocket doctor": checks a cluster (client/admin/doctor/doctor.h) and prints the findings. */
#include "admin/print/output.h"
#include "base/need.h"
#include "cli/client/doctor_reference.h"
#include "cli/cmd.h"
#include "client/admin/doctor/doctor.h"
#include "client/tls_option.h"
#include "model/gone_broker.h"

#include <errno.h>

enum { TIMEOUT_MS = 2000 };

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {NULL, "json", NULL, false, "print JSON"},
    {NULL, "reference", NULL, false, "print all possible findings as Markdown, then exit"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

static const char *kind_of(const struct finding *f)
{
    return trouble_info[f->trouble].kind == FINDING_NOTE ? "note" : "PROBLEM";
}

static void print_json(struct output *out, const char *name, const struct finding *all, size_t count)
{
    static const struct column columns[] = {
        {NULL, "kind", 0}, {NULL, "text", 0}, {NULL, "mend", 0}, {NULL, "name", 0}, {NULL, "machine", 0}};
    output_rows(out, name, columns, 5);
    for (const struct finding *f = all; f < all + count; f++)
        output_cells(out, CELL(kind_of(f)), CELL(f->text), CELL(f->mend), CELL(trouble_info[f->trouble].name),
                     CELL(f->machine));
    output_table_end(out);
}

static void print_finding(struct output *out, const struct finding *f)
{
    output_wrapped(out, "%-8s %.*s\n         %.*s\n", kind_of(f), STR_ARG(f->text), STR_ARG(f->mend));
}

/* The machine's advice covers its findings, except for failures beside a majority that still runs. */
static void print_machine(struct output *out, const struct finding *machine, const struct findings *found)
{
    print_finding(out, machine);
    for (const struct finding *f = found->items; f < found->items + found->count; f++) {
        if (!str_eq(f->machine, machine->machine) || f->trouble == machine->trouble)
            continue;
        output_wrapped(out, "         - %.*s\n", STR_ARG(f->text));
        if (trouble_info[f->trouble].kind == FINDING_FAILURE && machine->trouble != TROUBLE_MAJORITY_AWAY)
            output_wrapped(out, "           %.*s\n", STR_ARG(f->mend));
    }
}

/* Prints the findings, and returns the number of problems. */
static size_t print(struct output *out, const struct findings *found)
{
    size_t problems = 0;
    print_json(out, "findings", found->items, found->count);
    if (found->machine_count)
        print_json(out, "machines", found->machines, found->machine_count);
    for (size_t i = 0; i < found->machine_count; i++)
        print_machine(out, &found->machines[i], found);
    for (const struct finding *f = found->items; f < found->items + found->count; f++) {
        problems += trouble_info[f->trouble].kind != FINDING_NOTE;
        if (str_is_null(f->machine))
            print_finding(out, f);
    }
    if (out->json && found->stopped.len)
        jw_kstr(&out->w, "stopped", found->stopped);
    if (found->count == 0 && found->stopped.len)
        output_wrapped(out, "Nothing found yet: brokers on %.*s were stopped a moment ago, and have %d s to return.\n",
                       STR_ARG(found->stopped), GONE_RESTART_MS / 1000);
    else if (found->count == 0)
        output_wrapped(out, "Nothing found: name servers, brokers and groups are healthy.\n");
    if (found->open_to.len)
        output_wrapped(out, "Who can connect: %.*s.\n", STR_ARG(found->open_to));
    return problems;
}

int cmd_doctor(int argc, char **argv)
{
    static struct args args;
    struct rmq_client client;
    struct findings found;
    struct output out;
    struct err err;
    int code = cmd_options(
        &args, "crocket doctor [OPTIONS]",
        "Checks a cluster from the machine it runs on: brokers that died, name servers that disagree, addresses that\n"
        "nobody reaches, full disks, missing replicas, controllers without a leader, consumer groups without\n"
        "consumers or with different subscriptions. Changes nothing.\n"
        "Exit code 1: it found problems.",
        false, options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    if (args_has(&args, "reference")) {
        struct buf page = {0};
        doctor_reference(&page);
        cmd_print(&page);
        return 0;
    }
    if (tls_option_use(&args, &err) || rmq_init(&client, args_get(&args, "namesrvAddr"), TIMEOUT_MS, &err))
        return cmd_fail(&err);
    int rc = rmq_doctor(&client, &found, &err);
    /* print no findings if a broker refused to show its state, as they would be wrong */
    if (rc == 0 && !str_is_null(found.refused))
        rc = err_set(&err, EPERM, "the brokers do not let this user look: %.*s", STR_ARG(found.refused));
    if (rc) {
        rmq_free(&client);
        return cmd_fail(&err);
    }
    output_begin(&out, args_has(&args, "json"));
    size_t problems = print(&out, &found);
    output_finish(&out);
    rmq_free(&client);
    return problems > 0;
}
