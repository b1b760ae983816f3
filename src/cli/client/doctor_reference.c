#include "cli/client/doctor_reference.h"
#include "model/troubles.h"

#include <string.h>

static const char introduction[] =
    "<!-- Written by ./dev docs from the rows in src/model/troubles.def. -->\n"
    "# Findings and fixes\n"
    "\n"
    "`crocket doctor` and the [console](console.md) check a cluster and report these findings, each with its fix.\n"
    "`crocket doctor --json` and `/api/health` also return their names, which never change.\n"
    "If a machine is down, one finding says what that means, and its other findings stand beneath it. JSON has it in `machines`.\n"
    "\n"
    "A finding appears within 60 s and fires the [alert](monitoring.md#prometheus) `RocketMQTrouble`, unless its entry gives\n"
    "another time or alert. Some also leave an event in `crocket history`. A server that was stopped cleanly has 45 s to return.\n";

/* What the introduction says of all findings. */
enum { USUAL_SECONDS = 60 };
static const char usual_alert[] = "RocketMQTrouble";

static const struct {
    enum finding_kind kind;
    const char *title, *about;
} sections[] = {
    {FINDING_FAILURE, "Failures", "Clients get errors."},
    {FINDING_PROBLEM, "Problems", "Something is missing, but clients still work."},
    {FINDING_NOTE, "Notes", "Unusual, but possibly intended."},
};

/* Adds a sentence with an ellipsis for each value; a single one stands for a broker's name and address. */
static void add_sentence(struct buf *out, const char *text)
{
    for (const char *at = text; *at; at++) {
        if (*at != '{') {
            buf_add_byte(out, (uint8_t)*at);
            continue;
        }
        buf_add_lit(out, "…");
        at = strchr(at, '}');
        if (str_starts(str_from(at), STR_LIT("} at {")))
            at = strchr(at + 1, '}');
    }
}

static void add_trouble(struct buf *out, const struct trouble_info *t)
{
    const char *before = " (";
    buf_printf(out, "- `%s`", t->name);
    if (!t->alert || strcmp(t->alert, usual_alert) != 0) {
        buf_printf(out, "%s%s", before, t->alert ? t->alert : "no alert");
        before = ", ";
    }
    if (t->event < EVENT_ALL) {
        buf_printf(out, "%sevent `%s`", before, event_info[t->event].name);
        before = ", ";
    }
    if (t->seconds != USUAL_SECONDS) {
        buf_printf(out, "%s%d s", before, t->seconds);
        before = ", ";
    }
    buf_printf(out, "%s: \"", before[0] == ',' ? ")" : "");
    add_sentence(out, t->text);
    buf_add_lit(out, "\".\n  ");
    add_sentence(out, t->mend);
    buf_add_lit(out, ".\n");
}

void doctor_reference(struct buf *out)
{
    buf_add_str(out, str_from(introduction));
    for (size_t i = 0; i < sizeof sections / sizeof sections[0]; i++) {
        buf_printf(out, "\n## %s\n\n%s\n\n", sections[i].title, sections[i].about);
        for (size_t k = 0; k < TROUBLES; k++)
            if (trouble_info[k].kind == sections[i].kind)
                add_trouble(out, &trouble_info[k]);
    }
}
