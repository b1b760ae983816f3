/* For delivery.py: messages that a consumer gives to the application. When they are acknowledged is decided there. */
#include "extension.h"

#include <pthread.h>
#include <stdatomic.h>

/* ---- making them ---- */

/* Returns a Message with a Delivery that has no message of the library yet. */
static PyObject *new_delivered(PyObject *class, PyObject *source)
{
    PyObject *delivery = allocate(class);
    if (delivery == NULL)
        return NULL;
    replace(&SLOT(delivery, Delivery, source), source);
    replace(&SLOT(delivery, Delivery, result), Py_None);
    if (class == package.HandlerDelivery)
        replace(&SLOT(delivery, HandlerDelivery, _is_running), Py_True);
    PyObject *message = message_received(delivery);
    Py_DecRef(delivery);
    return message;
}

/* delivered(address, count, source): returns the Messages for an array of the library's, whose references it takes. */
static PyObject *delivered(PyObject *module, PyObject *arguments)
{
    PyObject *address, *source;
    Py_ssize_t count;
    if (!PyArg_ParseTuple(arguments, "O!nO", &PyLong_Type, &address, &count, &source))
        return NULL;
    crocket_message **handles = PyLong_AsVoidPtr(address);
    PyObject *list = PyList_New(0);
    for (Py_ssize_t i = 0; i < count; i++) {
        PyObject *message = list ? new_delivered(package.Delivery, source) : NULL;
        if (message)
            HANDLE_OF(SLOT(message, Message, _native)) = handles[i];
        else
            lib.message_free(handles[i]);
        if (message == NULL || PyList_Append(list, message) < 0)
            clear(&list);
        Py_DecRef(message);
    }
    return list;
}

/* ---- Delivery.settle, for an acknowledgement that is the first result ---- */

/* Returns whether it has done the work of settle(). The caller has entered the consumer's Handle. */
static bool acknowledge(crocket_consumer *consumer, PyObject *delivery)
{
    PyObject *source = SLOT(delivery, Delivery, source);
    if (SLOT(delivery, Delivery, result) != Py_None || SLOT(delivery, Delivery, is_settling) == Py_True ||
        SLOT(source, Source, is_open) != Py_True)
        return false;
    replace(&SLOT(delivery, Delivery, result), package.ACKNOWLEDGED);
    replace(&SLOT(source, Source, has_results), Py_True);
    lib.ack(consumer, HANDLE_OF(delivery));
    return true;
}

static PyObject *original_settle;

static PyObject *settle(PyObject *delivery, PyObject *const *arguments, Py_ssize_t count)
{
    PyObject *handle = SLOT(SLOT(delivery, Delivery, source), Source, consumer);
    bool is_ack = count == 2 && arguments[1] == package.ACKNOWLEDGED;
    crocket_consumer *consumer = is_ack ? handle_enter(handle) : NULL;
    if (consumer == NULL)
        return call_original(original_settle, delivery, arguments, count, NULL);
    if (acknowledge(consumer, delivery))
        return handle_leave(handle, ref(Py_True));
    return handle_leave(handle, call_original(original_settle, delivery, arguments, count, NULL));
}

/* ---- HandlerDelivery.end, for a handler that has only returned ---- */

static PyObject *original_end;

static PyObject *end(PyObject *delivery, PyObject *const *arguments, Py_ssize_t count)
{
    if (count != 2 || arguments[1] != package.ACKNOWLEDGED || SLOT(delivery, Delivery, result) != Py_None ||
        SLOT(delivery, Delivery, is_settling) == Py_True)
        return call_original(original_end, delivery, arguments, count, NULL);
    replace(&SLOT(delivery, HandlerDelivery, _is_running), Py_False);
    replace(&SLOT(delivery, Delivery, result), package.ACKNOWLEDGED);
    return PyLong_FromLong(CROCKET_CONSUME_SUCCESS);
}

/* ---- the next message of a loop ---- */

/* Acknowledges the message in the list, if there is one. Returns false for an exception. */
static bool end_previous(crocket_consumer *consumer, PyObject *messages)
{
    if (PyList_Size(messages) == 0)
        return true;
    PyObject *message = PyList_GetItem(messages, 0), *delivery = SLOT(message, Message, _native);
    if (!is_instance(delivery, package.Delivery) ||
        (SLOT(delivery, Delivery, result) == Py_None && !acknowledge(consumer, delivery))) {
        PyObject *settled = PyObject_CallMethod(delivery, "settle", "OO", message, package.ACKNOWLEDGED);
        if (settled == NULL)
            return false;
        Py_DecRef(settled);
    }
    return true;
}

/* Replaces the message in the list, which keeps its memory that way, or empties the list. */
static PyObject *take_next(crocket_consumer *consumer, PyObject *source, PyObject *messages)
{
    PyObject *message = new_delivered(package.Delivery, source);
    if (message == NULL)
        return NULL;
    crocket_message *m = NULL;
    if (SLOT(source, Source, is_open) == Py_True) {
        PyThreadState *thread = PyEval_SaveThread();
        lib.take_many(consumer, &m, 1, 0, NULL);
        PyEval_RestoreThread(thread);
    }
    HANDLE_OF(SLOT(message, Message, _native)) = m;
    if (m == NULL) {
        Py_DecRef(message);
        return PyList_SetSlice(messages, 0, 1, NULL) == 0 ? ref(Py_None) : NULL;
    }
    if ((PyList_Size(messages) ? PyList_SetItem(messages, 0, ref(message)) : PyList_Append(messages, message)) < 0)
        clear(&message);
    return message;
}

/* advance(source, messages): for Source.advance, which needs the new message in the list after an exception. */
static PyObject *advance(PyObject *module, PyObject *const *arguments, Py_ssize_t count)
{
    if (!has_count(count, 2))
        return NULL;
    PyObject *source = arguments[0], *messages = arguments[1];
    if (!is_instance(source, package.Source) || !PyList_Check(messages))
        return PyErr_Format(PyExc_TypeError, "advance needs a Source and a list");
    PyObject *handle = SLOT(source, Source, consumer);
    crocket_consumer *consumer = handle_enter(handle);
    if (consumer == NULL)
        return ref(Py_None);
    return handle_leave(handle, end_previous(consumer, messages) ? take_next(consumer, source, messages) : NULL);
}

static PyObject *is_alone(PyObject *fetches, PyObject *const *arguments, Py_ssize_t count)
{
    if (!has_count(count, 2))
        return NULL;
    PyObject *caller = arguments[0], *previous = arguments[1];
    return PyBool_FromLong(is_instance(previous, package.Fetch) && SLOT(previous, Fetch, owner) == caller &&
                           SLOT(previous, Source, is_open) == Py_True &&
                           PySet_Size(SLOT(fetches, Fetches, _open)) == 1);
}

struct shortcut delivery_shortcuts[] = {
    {&package.Fetches, {"is_alone", POSITIONAL(is_alone), NULL}, NULL, false},
    {&package.Delivery, {"settle", POSITIONAL(settle), NULL}, &original_settle, false},
    {&package.HandlerDelivery, {"end", POSITIONAL(end), NULL}, &original_end, false},
    {0},
};

/* ---- handlers, on the library's threads ---- */

/* for_handler(handle, source): returns the Message for a handler, with a reference of its own. */
static PyObject *for_handler(PyObject *module, PyObject *const *arguments, Py_ssize_t count)
{
    if (!has_count(count, 2))
        return NULL;
    PyObject *handle = arguments[0], *source = arguments[1];
    crocket_message *m = PyLong_AsVoidPtr(handle);
    PyObject *message = m ? new_delivered(package.HandlerDelivery, source) : NULL;
    if (message)
        HANDLE_OF(SLOT(message, Message, _native)) = lib.message_keep(m);
    return message;
}

static atomic_int entering; /* threads that need the GIL without a message, for which no close() waits */
static atomic_bool is_exiting;

/* For atexit. The threads of a consumer that a handler has closed may outlive Python. */
static PyObject *before_exit(PyObject *module, PyObject *unused)
{
    is_exiting = true;
    PyThreadState *thread = PyEval_SaveThread();
    while (entering)
        sched_yield();
    PyEval_RestoreThread(thread);
    return ref(Py_None);
}

static void after_fork(void)
{
    entering = 0;
}

static enum crocket_result on_message(void *number, crocket_message *m)
{
    PyGILState_STATE gil = take_gil();
    PyObject *code = call_in_new_context(package.ask_handler, number, m);
    enum crocket_result result = CROCKET_RECONSUME_LATER;
    if (code)
        result = (enum crocket_result)PyLong_AsLong(code);
    else
        PyErr_WriteUnraisable(package.ask_handler);
    Py_DecRef(code);
    PyGILState_Release(gil);
    return result;
}

static void with_gil(void (*run)(void *), void *arg)
{
    entering++;
    bool may_enter = !is_exiting;
    PyGILState_STATE gil = may_enter ? take_gil() : PyGILState_UNLOCKED;
    entering--;
    run(arg);
    if (may_enter)
        PyGILState_Release(gil);
}

/* handler_functions(): returns the addresses for crocket_consume_with_lock, or None. */
static PyObject *handler_functions(PyObject *module, PyObject *unused)
{
    if (pthread_atfork(NULL, NULL, after_fork) != 0)
        return ref(Py_None);
    return Py_BuildValue("NN", PyLong_FromVoidPtr((void *)on_message), PyLong_FromVoidPtr((void *)with_gil));
}

PyMethodDef delivery_functions[] = {{"delivered", delivered, METH_VARARGS, NULL},
                                    {"advance", POSITIONAL(advance), NULL},
                                    {"for_handler", POSITIONAL(for_handler), NULL},
                                    {"before_exit", before_exit, METH_NOARGS, NULL},
                                    {"handler_functions", handler_functions, METH_NOARGS, NULL},
                                    {0}};
