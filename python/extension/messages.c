/* For message.py: making a Message to send, and reading one that was received. */
#include "extension.h"

/* ---- Native ---- */

static void reference_free(PyObject *self)
{
    PyTypeObject *type = Py_TYPE(self);
    if (HANDLE_OF(self))
        lib.message_free(HANDLE_OF(self));
    ((freefunc)PyType_GetSlot(type, Py_tp_free))(self);
    Py_DecRef((PyObject *)type);
}

/* Gives it a __del__, as it has in Python. The message stays: other finalizers of a cycle may still read it. */
static void reference_finalize(PyObject *self)
{
}

static PyMemberDef reference_members[] = {{"handle", Py_T_ULONG, offsetof(struct reference, handle), 0, NULL}, {0}};
_Static_assert(sizeof(unsigned long) == sizeof(void *), "the member `handle` is a pointer");
static PyType_Slot reference_slots[] = {{Py_tp_dealloc, (void *)reference_free},
                                        {Py_tp_finalize, (void *)reference_finalize},
                                        {Py_tp_members, reference_members},
                                        {0}};
PyType_Spec reference_spec = {"crocket._fast.Reference", sizeof(struct reference), 0,
                              Py_TPFLAGS_DEFAULT | Py_TPFLAGS_BASETYPE, reference_slots};

static PyObject *native_properties(PyObject *native, PyObject *unused)
{
    PyObject *found = PyDict_New();
    const char *name, *value;
    for (size_t at = 0; found && lib.message_next(HANDLE_OF(native), &at, &name, &value);) {
        PyObject *key = PyBytes_FromString(name), *item = key ? PyBytes_FromString(value) : NULL;
        if (item == NULL || PyDict_SetItem(found, key, item) < 0)
            clear(&found);
        Py_DecRef(key);
        Py_DecRef(item);
    }
    return found;
}

/* ---- a message to send; NULL and false mean that Message.__init__ has to look at the arguments ---- */

/* Encodes a text that is not empty, and has neither a NUL nor a separator of properties. */
static PyObject *plain_text(PyObject *text)
{
    PyObject *bytes = PyUnicode_CheckExact(text) ? PyUnicode_AsUTF8String(text) : NULL;
    size_t size = bytes ? (size_t)PyBytes_Size(bytes) : 0;
    if (size == 0 || strcspn(PyBytes_AsString(bytes), "\1\2") != size)
        clear(&bytes);
    return bytes;
}

static bool put(PyObject *properties, PyObject *name, PyObject *text)
{
    PyObject *value = name && text ? plain_text(text) : NULL;
    bool ok = value && PyDict_SetItem(properties, name, value) == 0;
    Py_DecRef(value);
    return ok;
}

/* name: keeps the bytes of the constant. */
static bool put_known(PyObject *properties, PyObject **name, const char *constant, PyObject *text)
{
    if (*name == NULL)
        *name = PyBytes_FromString(constant);
    return put(properties, *name, text);
}

static bool put_keys(PyObject *properties, PyObject *keys)
{
    static PyObject *name;
    if (!PyTuple_CheckExact(keys) && !PyList_CheckExact(keys))
        return put_known(properties, &name, CROCKET_KEYS, keys);
    if (PyObject_Size(keys) == 0)
        return true;
    PyObject *words = PyUnicode_Join(NULL, keys); /* with spaces */
    bool ok = words && put_known(properties, &name, CROCKET_KEYS, words);
    Py_DecRef(words);
    return ok;
}

static bool put_own(PyObject *properties, PyObject *own)
{
    bool ok = PyDict_CheckExact(own);
    PyObject *key, *text;
    for (Py_ssize_t at = 0; ok && PyDict_Next(own, &at, &key, &text);) {
        PyObject *name = plain_text(key);
        ok = name && lib.property_kind(PyBytes_AsString(name)) != CROCKET_RESERVED && put(properties, name, text);
        Py_DecRef(name);
    }
    return ok;
}

static PyObject *new_properties(PyObject *tag, PyObject *keys, PyObject *sharding_key, PyObject *own)
{
    static PyObject *tag_name, *sharding_name;
    PyObject *properties = PyDict_New();
    bool ok = properties && (tag == Py_None || put_known(properties, &tag_name, CROCKET_TAG, tag));
    ok = ok && put_keys(properties, keys);
    ok = ok && (sharding_key == Py_None || put_known(properties, &sharding_name, CROCKET_SHARDING_KEY, sharding_key));
    ok = ok && (own == Py_None || put_own(properties, own));
    if (!ok)
        clear(&properties);
    return properties;
}

static PyObject *new_body(PyObject *body)
{
    if (PyBytes_CheckExact(body))
        return ref(body);
    return PyUnicode_CheckExact(body) ? PyUnicode_AsUTF8String(body) : NULL;
}

static void set_members(PyObject *m, PyObject *topic, PyObject *body, PyObject *properties)
{
    replace(&SLOT(m, Message, _native), Py_None);
    replace(&SLOT(m, Message, _read_topic), topic);
    replace(&SLOT(m, Message, _read_body), body);
    replace(&SLOT(m, Message, _read_properties), properties);
    replace(&SLOT(m, Message, _read_flag), zero);
    replace(&SLOT(m, Message, _read_receipt), Py_None);
    replace(&SLOT(m, Message, _chosen_queue), Py_None);
    replace(&SLOT(m, Message, _hash), Py_None);
}

/* fill(message, topic, body, tag, keys, sharding_key, properties): returns whether it has done the work of __init__. */
static PyObject *fill(PyObject *module, PyObject *const *arguments, Py_ssize_t count)
{
    if (!has_count(count, 7))
        return NULL;
    PyObject *message = arguments[0], *name = arguments[1], *contents = arguments[2], *tag = arguments[3],
             *keys = arguments[4], *sharding_key = arguments[5], *own = arguments[6];
    PyObject *topic = is_instance(message, package.Message) ? plain_text(name) : NULL;
    PyObject *properties = topic ? new_properties(tag, keys, sharding_key, own) : NULL;
    PyObject *body = properties ? new_body(contents) : NULL;
    PyObject *is_filled = body ? Py_True : Py_False;
    if (body)
        set_members(message, topic, body, properties);
    else
        PyErr_Clear();
    Py_DecRef(topic);
    Py_DecRef(properties);
    Py_DecRef(body);
    return ref(is_filled);
}

crocket_message *library_message(PyObject *topic, PyObject *body, PyObject *properties)
{
    PyObject *name, *value;
    crocket_message *m = lib.message_new(PyBytes_AsString(topic), PyBytes_AsString(body), (size_t)PyBytes_Size(body));
    for (Py_ssize_t at = 0; m && properties != Py_None && PyDict_Next(properties, &at, &name, &value);)
        if (!lib.message_set(m, PyBytes_AsString(name), PyBytes_AsString(value))) {
            lib.message_free(m);
            return NULL;
        }
    return m;
}

crocket_message *small_library_message(PyObject *const arguments[6])
{
    PyObject *tag = arguments[2], *keys = arguments[3], *sharding_key = arguments[4], *own = arguments[5];
    bool is_bare = tag == Py_None && PyTuple_CheckExact(keys) && PyTuple_Size(keys) == 0 && sharding_key == Py_None &&
                   own == Py_None;
    PyObject *properties = is_bare ? ref(Py_None) : new_properties(tag, keys, sharding_key, own);
    PyObject *topic = properties ? plain_text(arguments[0]) : NULL;
    PyObject *body = topic ? new_body(arguments[1]) : NULL;
    bool is_small = body && PyBytes_Size(body) <= PyLong_AsSsize_t(package.SMALL_BYTES);
    crocket_message *m = is_small ? library_message(topic, body, properties) : NULL;
    if (m == NULL)
        PyErr_Clear();
    Py_DecRef(properties);
    Py_DecRef(topic);
    Py_DecRef(body);
    return m;
}

/* ---- a received message ---- */

PyObject *message_received(PyObject *native)
{
    PyObject *message = allocate(package.Message), *none = Py_None; /* which is immortal, and so needs no references */
    if (message == NULL)
        return NULL;
    SLOT(message, Message, _native) = ref(native);
    SLOT(message, Message, _read_topic) = SLOT(message, Message, _read_body) = none;
    SLOT(message, Message, _read_properties) = SLOT(message, Message, _read_flag) = none;
    SLOT(message, Message, _read_receipt) = SLOT(message, Message, _chosen_queue) = SLOT(message, Message, _hash) =
        none;
    return message;
}

/* Returns the library's message if a member of the Message has not been read from it yet; otherwise NULL. */
static crocket_message *source_of(PyObject *message, Py_ssize_t member)
{
    if (!is_instance(message, package.Message) || *(PyObject **)((char *)message + member) != Py_None)
        return NULL;
    PyObject *native = SLOT(message, Message, _native);
    return is_instance(native, package.Native) ? HANDLE_OF(native) : NULL;
}

static PyObject *in_python(PyObject *original, PyObject *message)
{
    return PyObject_CallFunctionObjArgs(original, message, NULL);
}

static PyObject *text_or_none(const char *text)
{
    return text ? PyUnicode_DecodeUTF8(text, (Py_ssize_t)strlen(text), "replace") : ref(Py_None);
}

/* If a name occurs twice, the last value counts, as in a dict. */
static const char *property_of(const crocket_message *m, const char *wanted)
{
    const char *name, *value, *found = NULL;
    for (size_t at = 0; lib.message_next(m, &at, &name, &value);)
        if (*name == *wanted && strcmp(name, wanted) == 0)
            found = value;
    return found;
}

static PyObject *get_body(PyObject *original, PyObject *message)
{
    crocket_message *m = source_of(message, offsets.Message__read_body);
    if (m == NULL)
        return in_python(original, message);
    size_t size;
    const char *data = lib.message_body(m, &size);
    PyObject *body = PyBytes_FromStringAndSize(data, (Py_ssize_t)size);
    if (body && size > PyLong_AsSize_t(package.UNKEPT_BYTES))
        replace(&SLOT(message, Message, _read_body), body);
    return body;
}

static PyObject *get_topic(PyObject *original, PyObject *message)
{
    crocket_message *m = source_of(message, offsets.Message__read_topic);
    return m ? PyUnicode_FromString(lib.message_topic(m)) : in_python(original, message);
}

static PyObject *get_tag(PyObject *original, PyObject *message)
{
    crocket_message *m = source_of(message, offsets.Message__read_properties);
    return m ? text_or_none(property_of(m, CROCKET_TAG)) : in_python(original, message);
}

static PyObject *get_sharding_key(PyObject *original, PyObject *message)
{
    crocket_message *m = source_of(message, offsets.Message__read_properties);
    return m ? text_or_none(property_of(m, CROCKET_SHARDING_KEY)) : in_python(original, message);
}

static PyObject *get_keys(PyObject *original, PyObject *message)
{
    crocket_message *m = source_of(message, offsets.Message__read_properties);
    if (m == NULL)
        return in_python(original, message);
    const char *keys = property_of(m, CROCKET_KEYS);
    PyObject *text = text_or_none(keys ? keys : ""), *words = text ? PyUnicode_Split(text, NULL, -1) : NULL;
    Py_DecRef(text);
    return words;
}

static PyObject *get_id(PyObject *original, PyObject *message)
{
    crocket_message *m = source_of(message, offsets.Message__read_receipt);
    return m ? text_or_none(lib.message_id(m)) : in_python(original, message);
}

static PyObject *get_offset(PyObject *original, PyObject *message)
{
    crocket_message *m = source_of(message, offsets.Message__read_receipt);
    return m ? PyLong_FromLongLong(lib.message_offset(m)) : in_python(original, message);
}

#define PROPERTY(name)                                                                                                 \
    {                                                                                                                  \
        &package.Message, {#name, get_##name, METH_O, NULL}, NULL, true                                                \
    }
struct shortcut message_shortcuts[] = {
    {&package.Native, {"properties", native_properties, METH_NOARGS, NULL}, NULL, false},
    PROPERTY(body),
    PROPERTY(topic),
    PROPERTY(tag),
    PROPERTY(keys),
    PROPERTY(sharding_key),
    PROPERTY(id),
    PROPERTY(offset),
    {0},
};

PyMethodDef message_functions[] = {{"fill", POSITIONAL(fill), NULL}, {0}};
