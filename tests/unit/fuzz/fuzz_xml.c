/* XML of the HTTP port. Any text is read or refused, and what is written is read back. */
#include "base/utf8.h"
#include "unit/fuzz/must.h"
#include "wire/http/xml.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_carried(struct str text)
{
    uint32_t cp;
    for (size_t n; text.len; text = str_skip(text, n))
        if ((n = utf8_decode(text, &cp)) == 0 || !xml_carries(cp))
            return false;
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str input = str_make(data, size);
    struct arena a = {0};
    struct buf written = {0};
    struct xml_element all[4];
    size_t n, bytes = 0;
    if (xml_read(&a, input, "Message", all, 4, &n) == NULL)
        for (size_t i = 0; i < n; i++)
            bytes += all[i].name.len + all[i].text.len;
    must(n <= 4 && bytes <= size);
    buf_add_lit(&written, "<Message>");
    xml_add(&written, "Body", input);
    buf_add_lit(&written, "</Message>");
    must(is_carried(buf_str(&written)));
    must(xml_read(&a, buf_str(&written), "Message", all, 4, &n) == NULL && n == 1);
    must(str_eq(all[0].text, input) == is_carried(input));
    buf_free(&written);
    arena_free(&a);
    return 0;
}
