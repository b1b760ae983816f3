/*
 * crocket._fast: shortcuts for the usual cases of the package's hot functions, on the stable ABI of CPython 3.15.
 *
 * The classes and their rules are in Python, and work without this module. A shortcut fills in the same __slots__ as
 * the function that it stands for, and calls that function whenever there is something to decide or to report.
 *
 * Threads: all functions hold the GIL unless they say otherwise. Allocating an object or dropping a reference can run
 * Python code, and so let other threads run. A shortcut does neither between a check and the change that relies on it.
 */
#ifndef CROCKET_PYTHON_EXTENSION_H
#define CROCKET_PYTHON_EXTENSION_H

#define Py_LIMITED_API 0x030F0000
#include <Python.h>

#include <crocket/crocket.h>
#include <string.h>

/* ---- libcrocket, which Python has loaded ---- */

// clang-format off
#define LIBRARY_FUNCTIONS(X) \
    X(ack) X(message_body) X(message_free) X(message_id) X(message_keep) X(message_new) X(message_next) \
    X(message_offset) X(message_set) X(message_status) X(message_stop) X(message_topic) X(property_kind) \
    X(take_many) X(try_send)
// clang-format on

#define POINTER_TO(name) __typeof__(crocket_##name) *name;
extern struct library {
    LIBRARY_FUNCTIONS(POINTER_TO)
} lib;

/* ---- classes, constants and functions of the package, by the names under which it passes them to adopt() ---- */

// clang-format off
#define PACKAGE_OBJECTS(X) \
    X(Handle) X(Native) X(Message) X(Receipt) X(Send) X(Submitted) X(Source) X(Delivery) X(HandlerDelivery) \
    X(PENDING) X(FINISHED) X(SMALL_BYTES) X(UNREAD_BYTES) X(ACKNOWLEDGED) X(Context) X(ask_handler) X(log_failure) \
    X(keep_thread_state) X(Fetch) X(Fetches) X(UNKEPT_BYTES)
// clang-format on

#define OBJECT(name) PyObject *name;
extern struct package {
    PACKAGE_OBJECTS(OBJECT)
} package;

// clang-format off
#define SLOTS(X) \
    X(Handle, _is_open) X(Handle, _running) X(Handle, _value) \
    X(Message, _chosen_queue) X(Message, _hash) X(Message, _native) X(Message, _read_body) X(Message, _read_flag) \
    X(Message, _read_properties) X(Message, _read_receipt) X(Message, _read_topic) \
    X(Receipt, in_flight) X(Receipt, unread) \
    X(Send, _message) X(Send, _native) X(Send, _properties) X(Send, _receipt) X(Send, stop) \
    X(Submitted, _done_callbacks) X(Submitted, _exception) X(Submitted, _is_stored) X(Submitted, _is_watched) \
    X(Submitted, _producer) X(Submitted, _result) X(Submitted, _send) X(Submitted, _state) \
    X(Source, consumer) X(Source, has_results) X(Source, is_open) X(Fetch, owner) X(Fetches, _open) \
    X(Delivery, is_settling) X(Delivery, result) X(Delivery, source) X(HandlerDelivery, _is_running)
// clang-format on

#define OFFSET_OF(class, name) Py_ssize_t class##_##name;
extern struct offsets {
    SLOTS(OFFSET_OF)
} offsets;

/* A member of an instance of the class; NULL if it has not been set. */
#define SLOT(object, class, name) (*(PyObject **)((char *)(object) + offsets.class##_##name))

/* A method or property that adopt() replaces. The function of a property gets the original as its `self`. */
struct shortcut {
    PyObject **class;
    PyMethodDef method;
    PyObject **original; /* of a method; NULL if it is not needed */
    bool is_property;
};
/* Each ends with a row of zeros. */
extern struct shortcut call_shortcuts[], message_shortcuts[], send_shortcuts[], delivery_shortcuts[];
extern PyMethodDef call_functions[], message_functions[], send_functions[], produce_functions[], delivery_functions[];

/* Calls without a tuple. */
#define AS_METHOD(function)     (PyCFunction)(void (*)(void))(function)
#define POSITIONAL(function)    AS_METHOD(function), METH_FASTCALL
#define WITH_KEYWORDS(function) AS_METHOD(function), METH_FASTCALL | METH_KEYWORDS

/* Returns false with a TypeError if a function has got another number of arguments. */
bool has_count(Py_ssize_t count, Py_ssize_t wanted);
/* names: of the keyword arguments, whose values follow the `count` others; NULL if there are none. */
PyObject *call_original(PyObject *original, PyObject *self, PyObject *const *arguments, Py_ssize_t count,
                        PyObject *names);

/* ---- objects ---- */

extern PyObject *zero;

static inline PyObject *ref(PyObject *o)
{
    Py_IncRef(o);
    return o;
}

static inline void replace(PyObject **slot, PyObject *value)
{
    PyObject *old = *slot;
    *slot = ref(value);
    if (old) /* most slots are new, and this saves a call */
        Py_DecRef(old);
}

static inline void clear(PyObject **variable)
{
    replace(variable, NULL);
}

static inline bool is_exactly(PyObject *o, PyObject *class)
{
    return o && (PyObject *)Py_TYPE(o) == class;
}

static inline bool is_instance(PyObject *o, PyObject *class)
{
    return o && PyObject_TypeCheck(o, (PyTypeObject *)class);
}

/* Returns an instance without calling __init__. */
static inline PyObject *allocate(PyObject *class)
{
    return PyType_GenericAlloc((PyTypeObject *)class, 0);
}

/* ---- calls.c ---- */

/* Begins a call with a Handle, which keeps close() from freeing it. Returns its pointer; NULL if it is closed. */
void *handle_enter(PyObject *handle);
/* Ends that call. Takes its result, or NULL for an exception, and returns the same unless freeing the Handle fails. */
PyObject *handle_leave(PyObject *handle, PyObject *result);

/* For callbacks of the library; the two halves of thread_state.run. Like PyGILState_Ensure, but the state stays. */
PyGILState_STATE take_gil(void);
/* Calls function(first, second) with the addresses as numbers, and without context variables. */
PyObject *call_in_new_context(PyObject *function, void *first, void *second);

/* ---- messages.c ---- */

/* The base class of Native. */
struct reference {
    PyObject ob_base;
    crocket_message *handle;
};
extern PyType_Spec reference_spec;
#define HANDLE_OF(native) (((struct reference *)(native))->handle)

/* Returns a Message whose members are all None but _native, which is borrowed. */
PyObject *message_received(PyObject *native);
/* Makes a message of the library from bytes and a dict of bytes, which may be None. Returns NULL if the library refuses it. */
crocket_message *library_message(PyObject *topic, PyObject *body, PyObject *properties);
/* The same from topic, body, tag, keys, sharding_key and properties as Message() takes them. Returns NULL if the body is
 * large, or Message.__init__ has to look at them. */
crocket_message *small_library_message(PyObject *const arguments[6]);

/* ---- sends.c ---- */

struct ended_sends {
    void (*end)(void *send, const crocket_error *err);
    void *const *sends;
    size_t count;
};
/* For callbacks of the library: takes the GIL, and ends the sends without context variables. */
void end_sends(struct ended_sends sends, const crocket_error *err);
void log_exception(void);

#endif
