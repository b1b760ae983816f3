/*
 * XML of two levels: a root whose elements contain text. Attributes are ignored. There are no document types, comments or
 * entities other than the five predefined ones and character references. Bytes are kept as they are, also those that XML
 * forbids or would normalize, as SDKs send them so. Thread-safe.
 */
#ifndef CROCKET_WIRE_HTTP_XML_H
#define CROCKET_WIRE_HTTP_XML_H

#include "base/arena.h"
#include "base/buf.h"

struct xml_element {
    struct str name, text;
};

/* Reads up to `most` elements; their texts are allocated in the arena. Returns NULL, or what is wrong with the document. */
const char *xml_read(struct arena *a, struct str document, const char *root, struct xml_element *out, size_t most,
                     size_t *n);
bool xml_carries(uint32_t code_point);
/* Appends an element. What XML cannot carry becomes U+FFFD. */
void xml_add(struct buf *out, const char *name, struct str text);

#endif
