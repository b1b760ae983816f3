#include "cli/client/doctor_reference.h"
#include "model/troubles.h"

enum { WIDTH = 100, INDENT = 9 /* as in the output of "crocket doctor" */ };

static const char introduction[] =
    "<!-- Written by ./dev docs from the rows in src/model/troubles.def and src/cli/client/doctor_examples.def. -->\n"
    "# Findings and fixes\n"
    "\n"
    "A *finding* is a problem that `crocket doctor` or the [console](console.md) reports about a cluster.\n"
    "This page lists all findings, each with an example and its fix.\n"
    "If you start from a symptom, such as a consumer that gets no messages, see [Troubleshooting](troubleshooting.md).\n"
    "\n"
    "To check a cluster, run:\n"
    "\n"
    "```sh\n"
    "crocket doctor\n"
    "```\n"
    "\n"
    "For each finding, the first line says what is wrong, and the second line says how to fix it:\n"
    "\n"
    "```text\n"
    "PROBLEM  the name server 127.0.0.1:9876 does not respond: cannot connect to 127.0.0.1:9876:\n"
    "         Connection refused\n"
    "         Start it, or remove it from the lists of clients and brokers\n"
    "```\n"
    "\n"
    "The last line says [who can connect](security.md#who-may-connect) to the brokers, if you may read their settings.\n"
    "If a machine is down, one finding says what that means for the cluster, and the findings that follow from it are listed beneath it.\n"
    "Some fixes take several steps, such as [replacing a machine](maintenance.md#replacing-a-machine) or [recovering from the loss of most machines](maintenance.md#losing-most-machines).\n"
    "\n"
    "## How to read an entry\n"
    "\n"
    "- The heading is the finding's name, which never changes.\n"
    "  Scripts get the names from `crocket doctor --json` or from the console's `/api/health`.\n"
    "  In JSON, the findings that sum up a machine are in the list `machines`.\n"
    "- The example has made-up names, addresses and numbers, and its long lines are wrapped.\n"
    "- The time says how soon the finding is reported after the problem begins.\n"
    "  A server that was stopped cleanly has 45 s to return before it is reported.\n"
    "- The alert is the [Prometheus alert](monitoring.md#alerts) that fires for the finding.\n"
    "- Some findings also record an event, which `crocket history` shows.\n";

static const struct {
    enum finding_kind kind;
    const char *title, *about;
} sections[] = {
    {FINDING_FAILURE, "Failures", "Clients already get errors.\n`crocket doctor` marks these findings with `PROBLEM`."},
    {FINDING_PROBLEM, "Problems",
     "Something is wrong, but clients still work.\n`crocket doctor` marks these findings with `PROBLEM` too."},
    {FINDING_NOTE, "Notes",
     "Something is unusual, but may be intended.\nIf there are only notes, `crocket doctor` exits with the code 0."},
};

static const char *const examples[TROUBLES][TROUBLE_VALUES] = {
#define EXAMPLE(id, ...) [TROUBLE_##id] = {__VA_ARGS__},
#include "cli/client/doctor_examples.def"
#undef EXAMPLE
};

/* Adds a text with the values of its example. label: begins the first line. */
static void add_example(struct buf *out, const char *label, const char *text, enum trouble_id trouble)
{
    struct str values[TROUBLE_VALUES];
    struct buf filled = {0};
    for (size_t i = 0; i < TROUBLE_VALUES; i++)
        values[i] = str_from(examples[trouble][i]);
    buf_add_filled(&filled, text, values, TROUBLE_VALUES);
    size_t column = INDENT - 1;
    buf_printf(out, "%-*s", INDENT - 1, label);
    for (struct str rest = buf_str(&filled), word; str_split(&rest, ' ', &word);) {
        if (column + 1 + word.len > WIDTH) {
            buf_printf(out, "\n%*s", INDENT - 1, "");
            column = INDENT - 1;
        }
        buf_printf(out, " %.*s", STR_ARG(word));
        column += 1 + word.len;
    }
    buf_add_lit(out, "\n");
    buf_free(&filled);
}

static void add_trouble(struct buf *out, enum trouble_id trouble)
{
    const struct trouble_info *t = &trouble_info[trouble];
    buf_printf(out, "\n### %s\n\n```text\n", t->name);
    add_example(out, t->kind == FINDING_NOTE ? "note" : "PROBLEM", t->text, trouble);
    add_example(out, "", t->mend, trouble);
    buf_printf(out, "```\n\nReported within %d s, ", t->seconds);
    if (t->alert)
        buf_printf(out, "with the alert `%s`", t->alert);
    else
        buf_add_lit(out, "with no alert of its own");
    if (t->event < EVENT_ALL)
        buf_printf(out, " and the event `%s`", event_info[t->event].name);
    buf_add_lit(out, ".\n");
}

void doctor_reference(struct buf *out)
{
    buf_add_str(out, str_from(introduction));
    for (size_t i = 0; i < sizeof sections / sizeof sections[0]; i++) {
        buf_printf(out, "\n## %s\n\n%s\n", sections[i].title, sections[i].about);
        for (enum trouble_id k = 0; k < TROUBLES; k++)
            if (trouble_info[k].kind == sections[i].kind)
                add_trouble(out, k);
    }
}
