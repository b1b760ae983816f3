/* For Producer.produce: sends that have no Python objects of their own, unless they fail. */
#include "extension.h"

struct produced {
    crocket_message *m; /* the library keeps it until the callback returns */
    PyObject *results;  /* the producer's Produced */
    PyObject *on_result;
};

static void produced_free(struct produced *one)
{
    Py_DecRef(one->results);
    Py_DecRef(one->on_result);
    PyMem_Free(one);
}

static PyObject *tell_result(const struct produced *one, const crocket_error *err)
{
    if (err || lib.message_status(one->m) != CROCKET_SEND_OK)
        return PyObject_CallMethod(one->results, "end_at", "ONN", one->on_result, PyLong_FromVoidPtr(one->m),
                                   PyLong_FromVoidPtr((void *)(uintptr_t)err));
    return one->on_result == Py_None ? ref(Py_None) : PyObject_CallFunctionObjArgs(one->on_result, Py_None, NULL);
}

static void end_produced(void *one, const crocket_error *err)
{
    PyObject *result = tell_result(one, err);
    if (result == NULL)
        log_exception();
    Py_DecRef(result);
    produced_free(one);
}

static void on_produced(void *const *all, size_t count)
{
    end_sends((struct ended_sends){end_produced, all, count}, NULL);
}

static void on_not_produced(void *one, crocket_message *m, const crocket_error *err)
{
    end_sends((struct ended_sends){end_produced, &one, 1}, err);
}

static bool begin_produced(crocket_producer *producer, crocket_message *m, PyObject *results, PyObject *on_result)
{
    struct produced *one = PyMem_Malloc(sizeof *one);
    if (one == NULL)
        return false;
    *one = (struct produced){m, ref(results), ref(on_result)};
    bool is_begun = lib.try_send(producer, m, on_produced, on_not_produced, one);
    if (!is_begun)
        produced_free(one);
    return is_begun;
}

/* try_produce(producer, results, on_result, topic, body, tag, keys, sharding_key, properties). False: Producer.produce
 * waits, or says why not. */
static PyObject *try_produce(PyObject *module, PyObject *const *arguments, Py_ssize_t count)
{
    if (!has_count(count, 9))
        return NULL;
    PyObject *handle = arguments[0];
    crocket_message *m = small_library_message(arguments + 3);
    crocket_producer *producer = m ? handle_enter(handle) : NULL;
    bool is_begun = producer && begin_produced(producer, m, arguments[1], arguments[2]);
    lib.message_free(m);
    return producer ? handle_leave(handle, PyBool_FromLong(is_begun)) : ref(Py_False);
}

PyMethodDef produce_functions[] = {{"try_produce", POSITIONAL(try_produce), NULL}, {0}};
