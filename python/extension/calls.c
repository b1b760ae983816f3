/* Calls to and from libcrocket: Handle.call, callbacks, and functions that cost a tenth of those of ctypes. */
#include "extension.h"

/* ---- Handle ---- */

static void count_call(PyObject *handle, long change)
{
    PyObject **running = &SLOT(handle, Handle, _running), *count = PyLong_FromLong(PyLong_AsLong(*running) + change);
    if (count == NULL) /* going on would free the handle while it is in use */
        Py_FatalError("crocket: out of memory for a number");
    replace(running, count);
    Py_DecRef(count);
}

void *handle_enter(PyObject *handle)
{
    if (!is_instance(handle, package.Handle) || SLOT(handle, Handle, _is_open) != Py_True)
        return NULL;
    count_call(handle, 1);
    return PyLong_AsVoidPtr(SLOT(handle, Handle, _value));
}

PyObject *handle_leave(PyObject *handle, PyObject *result)
{
    count_call(handle, -1);
    if (SLOT(handle, Handle, _is_open) == Py_True)
        return result;
    PyObject *type, *error, *trace;
    PyErr_Fetch(&type, &error, &trace);
    PyObject *freed = PyObject_CallMethod(handle, "_free_if_unused", NULL);
    if (type)
        PyErr_Restore(type, error, trace);
    if (freed == NULL)
        clear(&result);
    Py_DecRef(freed);
    return result;
}

static PyObject *original_call;

static PyObject *handle_call(PyObject *handle, PyObject *const *arguments, Py_ssize_t count)
{
    PyObject *passed = PyTuple_New(count);
    if (passed == NULL)
        return NULL;
    if (count == 0 || !handle_enter(handle)) {
        Py_DecRef(passed);
        return call_original(original_call, handle, arguments, count, NULL);
    }
    for (Py_ssize_t i = 0; i < count; i++)
        PyTuple_SetItem(passed, i, ref(i ? arguments[i] : SLOT(handle, Handle, _value)));
    PyObject *result = PyObject_Call(arguments[0], passed, NULL);
    Py_DecRef(passed);
    return handle_leave(handle, result);
}

struct shortcut call_shortcuts[] = {
    {&package.Handle, {"call", POSITIONAL(handle_call), NULL}, &original_call, false},
    {0},
};

/* ---- callbacks ---- */

PyGILState_STATE take_gil(void)
{
    static _Thread_local bool is_kept;
    PyGILState_STATE gil = PyGILState_Ensure();
    if (!is_kept) {
        is_kept = true;
        PyObject *result = PyObject_CallObject(package.keep_thread_state, NULL);
        if (result == NULL)
            PyErr_WriteUnraisable(package.keep_thread_state);
        Py_DecRef(result);
    }
    return gil;
}

PyObject *call_in_new_context(PyObject *function, void *first, void *second)
{
    static PyObject *run;
    if (run == NULL)
        run = PyUnicode_InternFromString("run");
    PyObject *context = run ? PyObject_CallObject(package.Context, NULL) : NULL;
    PyObject *one = context ? PyLong_FromVoidPtr(first) : NULL, *other = one ? PyLong_FromVoidPtr(second) : NULL;
    PyObject *result = other ? PyObject_CallMethodObjArgs(context, run, function, one, other, NULL) : NULL;
    Py_DecRef(other);
    Py_DecRef(one);
    Py_DecRef(context);
    return result;
}

/* ---- functions with one pointer as their parameter; `address` is that of the function ---- */

#define GETTER(name, type, convert)                                                                                    \
    static PyObject *name(PyObject *address, PyObject *argument)                                                       \
    {                                                                                                                  \
        type (*function)(void *) = (type(*)(void *))PyLong_AsVoidPtr(address);                                         \
        void *pointer = PyLong_AsVoidPtr(argument);                                                                    \
        return pointer == NULL && PyErr_Occurred() ? NULL : convert(function(pointer));                                \
    }

static PyObject *bytes_or_none(const char *text)
{
    return text ? PyBytes_FromString(text) : ref(Py_None);
}

static PyObject *pointer_or_none(void *pointer)
{
    return pointer ? PyLong_FromVoidPtr(pointer) : ref(Py_None);
}

GETTER(get_text, const char *, bytes_or_none)
GETTER(get_pointer, void *, pointer_or_none)
GETTER(get_int, int, PyLong_FromLong)
GETTER(get_int64, int64_t, PyLong_FromLongLong)

/* getter(code, address): returns the function at that address. code: of its result, as in the module struct. */
static PyObject *getter_at(PyObject *module, PyObject *arguments)
{
    static PyMethodDef kinds[] = {{"s", get_text, METH_O, NULL},
                                  {"P", get_pointer, METH_O, NULL},
                                  {"i", get_int, METH_O, NULL},
                                  {"q", get_int64, METH_O, NULL}};
    const char *code;
    PyObject *address;
    if (!PyArg_ParseTuple(arguments, "sO!", &code, &PyLong_Type, &address))
        return NULL;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (strcmp(kinds[i].ml_name, code) == 0)
            return PyCFunction_NewEx(&kinds[i], address, NULL);
    return PyErr_Format(PyExc_ValueError, "there is no getter for the type %s", code);
}

PyMethodDef call_functions[] = {{"getter", getter_at, METH_VARARGS, NULL}, {0}};
