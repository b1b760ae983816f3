/* The module, and how it finds the functions of libcrocket and the classes of the package. */
#include "extension.h"

struct library lib;
struct package package;
struct offsets offsets;
PyObject *zero;

bool has_count(Py_ssize_t count, Py_ssize_t wanted)
{
    if (count != wanted)
        PyErr_Format(PyExc_TypeError, "the function takes %zd arguments, not %zd", wanted, count);
    return count == wanted;
}

PyObject *call_original(PyObject *original, PyObject *self, PyObject *const *arguments, Py_ssize_t count,
                        PyObject *names)
{
    PyObject *all = PyTuple_New(1 + count), *keywords = all && names ? PyDict_New() : NULL;
    bool ok = all && (keywords || !names);
    for (Py_ssize_t i = 0; ok && i <= count; i++)
        PyTuple_SetItem(all, i, ref(i ? arguments[i - 1] : self));
    for (Py_ssize_t i = 0; ok && names && i < PyTuple_Size(names); i++)
        ok = PyDict_SetItem(keywords, PyTuple_GetItem(names, i), arguments[count + i]) == 0;
    PyObject *result = ok ? PyObject_Call(original, all, keywords) : NULL;
    Py_DecRef(all);
    Py_DecRef(keywords);
    return result;
}

static bool find_function(PyObject *address_of, const char *name, void *pointer)
{
    PyObject *number = PyObject_CallFunction(address_of, "s", name);
    void *address = number ? PyLong_AsVoidPtr(number) : NULL;
    Py_DecRef(number);
    memcpy(pointer, &address, sizeof address);
    return address != NULL;
}

/* bind(address_of) */
static PyObject *bind(PyObject *module, PyObject *address_of)
{
    static bool is_bound; /* the variables of this module can refer to the classes of one import only */
    if (is_bound)
        return PyErr_Format(PyExc_ImportError, "an earlier import of crocket in this process uses it");
    is_bound = true;
#define FIND(name) find_function(address_of, "crocket_" #name, &lib.name) &&
    return LIBRARY_FUNCTIONS(FIND)(zero = PyLong_FromLong(0)) ? ref(Py_None) : NULL;
}

static bool find_slot(PyObject *class, const char *name, Py_ssize_t *offset)
{
    for (PyMemberDef *m = PyType_GetSlot((PyTypeObject *)class, Py_tp_members); m && m->name; m++)
        if (m->type == Py_T_OBJECT_EX && strcmp(m->name, name) == 0) {
            *offset = m->offset;
            return true;
        }
    PyErr_Format(PyExc_ImportError, "%R lacks the slot %s that its extension needs: install crocket again", class,
                 name);
    return false;
}

static PyObject *new_property(struct shortcut *s, PyObject *original)
{
    return PyObject_CallFunction((PyObject *)&PyProperty_Type, "NOON",
                                 PyCFunction_NewEx(&s->method, PyObject_GetAttrString(original, "fget"), NULL), Py_None,
                                 Py_None, PyObject_GetAttrString(original, "__doc__"));
}

static bool install(struct shortcut *s)
{
    PyObject *class = *s->class, *original = PyObject_GetAttrString(class, s->method.ml_name);
    if (original == NULL)
        return false;
    if (s->original)
        *s->original = ref(original);
    PyObject *shortcut =
        s->is_property ? new_property(s, original) : PyDescr_NewMethod((PyTypeObject *)class, &s->method);
    bool ok = shortcut && PyObject_SetAttrString(class, s->method.ml_name, shortcut) == 0;
    Py_DecRef(shortcut);
    Py_DecRef(original);
    return ok;
}

static bool adopt_one(PyObject **place, PyObject *object)
{
#define SLOT_ROW(class, name) {&package.class, #name, &offsets.class##_##name},
    static const struct {
        PyObject **class;
        const char *name;
        Py_ssize_t *offset;
    } slots[] = {SLOTS(SLOT_ROW)};
    static struct shortcut *const tables[] = {call_shortcuts, message_shortcuts, send_shortcuts, delivery_shortcuts};

    *place = ref(object);
    for (size_t i = 0; i < sizeof slots / sizeof *slots; i++)
        if (slots[i].class == place && !find_slot(object, slots[i].name, slots[i].offset))
            return false;
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
        for (struct shortcut *s = tables[i]; s->class; s++)
            if (s->class == place && !install(s))
                return false;
    return true;
}

/* adopt(Message=Message, ...): keeps these objects, and gives the classes among them their shortcuts. */
static PyObject *adopt(PyObject *module, PyObject *arguments, PyObject *keywords)
{
#define OBJECT_ROW(name) {#name, &package.name},
    static const struct {
        const char *name;
        PyObject **place;
    } objects[] = {PACKAGE_OBJECTS(OBJECT_ROW)};

    for (size_t i = 0; keywords && i < sizeof objects / sizeof *objects; i++) {
        PyObject *object = PyDict_GetItemString(keywords, objects[i].name);
        if (object && !adopt_one(objects[i].place, object))
            return NULL;
    }
    return ref(Py_None);
}

PyMODINIT_FUNC PyInit__fast(void);
PyMODINIT_FUNC PyInit__fast(void)
{
    static PyMethodDef own[] = {
        {"bind", bind, METH_O, NULL}, {"adopt", AS_METHOD(adopt), METH_VARARGS | METH_KEYWORDS, NULL}, {0}};
    static PyModuleDef definition = {PyModuleDef_HEAD_INIT, .m_name = "crocket._fast", .m_size = -1, .m_methods = own};
    static PyMethodDef *const tables[] = {call_functions, message_functions, send_functions, produce_functions,
                                          delivery_functions};

    PyObject *module = PyModule_Create(&definition), *reference = module ? PyType_FromSpec(&reference_spec) : NULL;
    bool ok = reference && PyObject_SetAttrString(module, "Reference", reference) == 0;
    for (size_t i = 0; ok && i < sizeof tables / sizeof *tables; i++)
        ok = PyModule_AddFunctions(module, tables[i]) == 0;
    Py_DecRef(reference);
    if (!ok)
        clear(&module);
    return module;
}
