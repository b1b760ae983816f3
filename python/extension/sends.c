/*
 * For sending.py: the first send of a message, and its future.
 *
 * A Future changes its state under a lock. That of Submitted is made on demand, after _is_watched is set. Until then no
 * thread holds it or waits, so the GIL is enough.
 */
#include "extension.h"

/* ---- Send ---- */

static bool is_unsent(PyObject *m)
{
    return is_exactly(m, package.Message) && SLOT(m, Message, _native) == Py_None &&
           SLOT(m, Message, _read_receipt) == Py_None && SLOT(m, Message, _chosen_queue) == Py_None &&
           SLOT(m, Message, _read_flag) == zero;
}

/* For objects that cannot be part of a cycle. Each collection would visit those of thousands of sends in flight. */
static void hide_from_collector(PyObject *o)
{
    if (PyObject_GC_IsTracked(o))
        PyObject_GC_UnTrack(o);
}

/* Returns whether it has done the work of Send.__init__. */
static bool fill_send(PyObject *send, PyObject *message)
{
    PyObject *native = allocate(package.Native), *receipt = native ? allocate(package.Receipt) : NULL;
    bool ok =
        receipt && is_unsent(message) &&
        (HANDLE_OF(native) = library_message(SLOT(message, Message, _read_topic), SLOT(message, Message, _read_body),
                                             SLOT(message, Message, _read_properties)));
    if (ok) {
        replace(&SLOT(receipt, Receipt, in_flight), native);
        replace(&SLOT(receipt, Receipt, unread), Py_None);
        replace(&SLOT(message, Message, _read_receipt), receipt);
        replace(&SLOT(send, Send, _properties), SLOT(message, Message, _read_properties));
        replace(&SLOT(send, Send, _message), message);
        replace(&SLOT(send, Send, _native), native);
        replace(&SLOT(send, Send, _receipt), receipt);
        replace(&SLOT(send, Send, stop), zero);
        hide_from_collector(message);
        hide_from_collector(native);
        hide_from_collector(receipt);
        hide_from_collector(send);
    } else {
        PyErr_Clear();
    }
    Py_DecRef(native);
    Py_DecRef(receipt);
    return ok;
}

static PyObject *original_init, *original_add_callback, *original_exception, *original_result;

static PyObject *send_init(PyObject *send, PyObject *const *arguments, Py_ssize_t count, PyObject *names)
{
    if (names == NULL && count == 1 && fill_send(send, arguments[0]))
        return ref(Py_None);
    return call_original(original_init, send, arguments, count, names);
}

static bool is_larger(PyObject *native, PyObject *limit)
{
    size_t size;
    lib.message_body(HANDLE_OF(native), &size);
    return size > PyLong_AsSize_t(limit);
}

/* Returns whether its Message has not been sent again since. False for a proxy, which passes as one in Python. */
static bool is_latest(PyObject *send)
{
    PyObject *message = SLOT(send, Send, _message);
    return is_instance(message, package.Message) && SLOT(message, Message, _read_receipt) == SLOT(send, Send, _receipt);
}

/* ---- the end of a send, on the library's thread ---- */

/* Like Submitted.end without an error. Returns None, or NULL for an exception. */
static PyObject *end_stored(PyObject *future)
{
    PyObject *send = SLOT(future, Submitted, _send), *native = SLOT(send, Send, _native);
    if (lib.message_stop(HANDLE_OF(native)) || is_larger(native, package.UNREAD_BYTES)) {
        PyObject *ended = PyObject_CallMethod(send, "end_unread", NULL);
        if (ended == NULL)
            return NULL;
        Py_DecRef(ended);
    } else {
        replace(&SLOT(SLOT(send, Send, _receipt), Receipt, unread), native);
        replace(&SLOT(send, Send, _native), Py_None);
    }
    if (SLOT(future, Submitted, _is_watched) != Py_False || SLOT(send, Send, stop) != zero || !is_latest(send))
        return PyObject_CallMethod(future, "succeed", NULL);
    replace(&SLOT(future, Submitted, _result), SLOT(send, Send, _message));
    replace(&SLOT(future, Submitted, _state), package.FINISHED);
    replace(&SLOT(future, Submitted, _is_stored), Py_True);
    if (PyList_Size(SLOT(future, Submitted, _done_callbacks)) == 0)
        return ref(Py_None);
    static PyObject *name;
    if (name == NULL && (name = PyUnicode_InternFromString("_invoke_callbacks")) == NULL)
        return NULL;
    return PyObject_CallMethodObjArgs(future, name, NULL);
}

void log_exception(void)
{
    PyObject *type, *error, *trace;
    PyErr_Fetch(&type, &error, &trace);
    PyErr_NormalizeException(&type, &error, &trace);
    if (trace)
        PyException_SetTraceback(error, trace);
    Py_DecRef(PyObject_CallFunctionObjArgs(package.log_failure, error, NULL));
    PyErr_Clear();
    Py_DecRef(type);
    Py_DecRef(error);
    Py_DecRef(trace);
}

/* Gives the library a reference. Meanwhile the future is no garbage, so the collector need not visit it. */
static void lend(PyObject *future)
{
    PyObject_GC_UnTrack(ref(future));
    PyObject_GC_UnTrack(SLOT(future, Submitted, _done_callbacks));
}

static void take_back(PyObject *future)
{
    PyObject *callbacks = SLOT(future, Submitted, _done_callbacks);
    if (!PyObject_GC_IsTracked(callbacks)) /* other code may have replaced the list */
        PyObject_GC_Track(callbacks);
    PyObject_GC_Track(future);
    Py_DecRef(future);
}

static void end_send(void *future, const crocket_error *err)
{
    PyObject *result =
        err ? PyObject_CallMethod(future, "fail", "N", PyLong_FromVoidPtr((void *)(uintptr_t)err)) : end_stored(future);
    if (result == NULL)
        log_exception();
    Py_DecRef(result);
    take_back(future);
}

static void end_each(struct ended_sends *sends, const crocket_error *err)
{
    for (; sends->count; sends->count--)
        sends->end(*sends->sends++, err);
}

/* The same for Context.run, as the stable ABI has no other way into a context. */
static PyObject *end_each_at(PyObject *unused, PyObject *const *addresses, Py_ssize_t count)
{
    end_each(PyLong_AsVoidPtr(addresses[0]), PyLong_AsVoidPtr(addresses[1]));
    return ref(Py_None);
}

void end_sends(struct ended_sends sends, const crocket_error *err)
{
    static PyMethodDef definition = {"end_each_at", POSITIONAL(end_each_at), NULL};
    PyGILState_STATE gil = take_gil();
    PyObject *function = PyCFunction_NewEx(&definition, NULL, NULL);
    PyObject *result = function ? call_in_new_context(function, &sends, (void *)(uintptr_t)err) : NULL;
    if (result == NULL) { /* no memory for a context, but the futures need their results */
        PyErr_Clear();
        end_each(&sends, err);
    }
    Py_DecRef(result);
    Py_DecRef(function);
    PyGILState_Release(gil);
}

static void on_stored(void *const *futures, size_t count)
{
    end_sends((struct ended_sends){end_send, futures, count}, NULL);
}

static void on_failed(void *future, crocket_message *m, const crocket_error *err)
{
    end_sends((struct ended_sends){end_send, &future, 1}, err);
}

/* ---- Submitted ---- */

static PyObject *new_send(PyObject *message)
{
    PyObject *send = allocate(package.Send);
    if (send == NULL || fill_send(send, message))
        return send;
    Py_DecRef(send);
    return PyObject_CallFunctionObjArgs(package.Send, message, NULL);
}

/* submitted(message, producer): returns Submitted(Send(message), producer), without its lock. */
static PyObject *submitted(PyObject *module, PyObject *const *arguments, Py_ssize_t count)
{
    if (!has_count(count, 2))
        return NULL;
    PyObject *message = arguments[0], *producer = arguments[1];
    PyObject *send = new_send(message), *callbacks = send ? PyList_New(0) : NULL;
    PyObject *future = callbacks ? allocate(package.Submitted) : NULL;
    if (future) {
        replace(&SLOT(future, Submitted, _send), send);
        replace(&SLOT(future, Submitted, _producer), producer);
        replace(&SLOT(future, Submitted, _done_callbacks), callbacks);
        replace(&SLOT(future, Submitted, _state), package.PENDING);
        replace(&SLOT(future, Submitted, _result), Py_None);
        replace(&SLOT(future, Submitted, _exception), Py_None);
        replace(&SLOT(future, Submitted, _is_stored), Py_False);
        replace(&SLOT(future, Submitted, _is_watched), Py_False);
    }
    Py_DecRef(send);
    Py_DecRef(callbacks);
    return future;
}

/* try_send(producer, future): begins the send of a new Submitted. False: Producer._begin waits, or says why not. */
static PyObject *try_send(PyObject *module, PyObject *const *arguments, Py_ssize_t count)
{
    if (!has_count(count, 2))
        return NULL;
    PyObject *handle = arguments[0], *future = arguments[1];
    crocket_producer *producer = is_exactly(future, package.Submitted) ? handle_enter(handle) : NULL;
    if (producer == NULL)
        return ref(Py_False);
    PyObject *native = SLOT(SLOT(future, Submitted, _send), Send, _native);
    crocket_message *m = HANDLE_OF(native);
    lend(future);
    PyThreadState *thread = is_larger(native, package.SMALL_BYTES) ? PyEval_SaveThread() : NULL;
    bool is_begun = lib.try_send(producer, m, on_stored, on_failed, future);
    if (thread)
        PyEval_RestoreThread(thread);
    if (!is_begun)
        take_back(future);
    return handle_leave(handle, PyBool_FromLong(is_begun));
}

static PyObject *add_done_callback(PyObject *future, PyObject *const *arguments, Py_ssize_t count, PyObject *names)
{
    if (names || count != 1 || SLOT(future, Submitted, _is_watched) != Py_False ||
        SLOT(future, Submitted, _state) != package.PENDING)
        return call_original(original_add_callback, future, arguments, count, names);
    PyObject *callbacks = SLOT(future, Submitted, _done_callbacks);
    return PyList_Append(callbacks, arguments[0]) < 0 ? NULL : ref(Py_None);
}

/* Returns whether result() and exception() have neither to wait nor to end a stop. */
static bool is_plainly_stored(PyObject *future, Py_ssize_t count, PyObject *names)
{
    return names == NULL && count <= 1 && SLOT(future, Submitted, _is_stored) == Py_True &&
           SLOT(SLOT(future, Submitted, _send), Send, stop) == zero;
}

static PyObject *exception(PyObject *future, PyObject *const *arguments, Py_ssize_t count, PyObject *names)
{
    if (is_plainly_stored(future, count, names))
        return ref(Py_None);
    return call_original(original_exception, future, arguments, count, names);
}

static PyObject *result(PyObject *future, PyObject *const *arguments, Py_ssize_t count, PyObject *names)
{
    PyObject *send = SLOT(future, Submitted, _send);
    if (is_plainly_stored(future, count, names) && is_latest(send))
        return ref(SLOT(send, Send, _message));
    return call_original(original_result, future, arguments, count, names);
}

#define FUTURE_METHOD(name, parameters, original)                                                                      \
    {                                                                                                                  \
        &package.Submitted, {#name, WITH_KEYWORDS(name), #name "($self, /, " parameters ")\n--\n\n"}, &original, false \
    }
struct shortcut send_shortcuts[] = {
    {&package.Send, {"__init__", WITH_KEYWORDS(send_init), NULL}, &original_init, false},
    FUTURE_METHOD(add_done_callback, "fn", original_add_callback),
    FUTURE_METHOD(exception, "timeout=None", original_exception),
    FUTURE_METHOD(result, "timeout=None", original_result),
    {0},
};

PyMethodDef send_functions[] = {
    {"submitted", POSITIONAL(submitted), NULL}, {"try_send", POSITIONAL(try_send), NULL}, {0}};
