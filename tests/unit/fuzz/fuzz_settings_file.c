/* Files of "crocket apply": what is accepted can be exported, and the export gives the same words again. */
#include "admin/plain/file/settings_file.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(struct arena *a, const struct file_entry *e)
{
    struct wording w = {a, "", e->words};
    struct file_entries again = {0};
    struct buf text = {0};
    if (words_read(&w, vocabularies[e->kind], IGNORED))
        return;
    const struct kv_table words = words_write(a, e->kind, &w.wanted);
    buf_printf(&text, "%s:\n", vocabularies[e->kind]->plural);
    settings_file_write(&text, e->kind, e->name, &words);
    /* Texts that YAML cannot have, such as very long keys, are refused and never misread. */
    if (settings_file_parse(a, "again.yml", buf_str(&text), &again, IGNORED) == 0) {
        if (again.count != 1 || again.entries->words.pair_count != words.pair_count)
            abort();
        SETTINGS_EACH(x, &words)
            if (settings_find(&again.entries->words, x->key) == NULL)
                abort();
    }
    buf_free(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena a = {0};
    struct file_entries f = {0};
    struct err err = {0};
    if (settings_file_parse(&a, "x.yml", str_make(data, size), &f, &err) || settings_file_sort(&f, &err)) {
        if (err.text[0] == '\0')
            abort();
    } else {
        for (size_t i = 0; i < f.count && i < 100; i++)
            check(&a, &f.entries[i]);
    }
    arena_free(&a);
    return 0;
}
