/*
 * Python's API without the macros that count references: use Py_IncRef and Py_DecRef, which also take NULL.
 *
 * The macros follow the rules of the Python that compiles, but one wheel runs on all. Those of 3.11 count references to
 * None that later versions never release, until the count overflows. Those of 3.12 leave out some that 3.11 releases.
 */
#ifndef CROCKET_PYTHON_STABLE_ABI_H
#define CROCKET_PYTHON_STABLE_ABI_H

#define Py_LIMITED_API 0x03090000
#include <Python.h>

#include <structmember.h>

#undef Py_INCREF
#undef Py_XINCREF
#undef Py_DECREF
#undef Py_XDECREF
#undef Py_CLEAR
#undef Py_NewRef
#undef Py_XNewRef
#undef Py_SET_REFCNT
#undef Py_RETURN_NONE
#undef Py_RETURN_TRUE
#undef Py_RETURN_FALSE
#undef Py_RETURN_NOTIMPLEMENTED
#undef Py_RETURN_RICHCOMPARE
#undef Py_SETREF
#undef Py_XSETREF
#pragma GCC poison Py_INCREF Py_XINCREF Py_DECREF Py_XDECREF Py_CLEAR Py_NewRef Py_XNewRef Py_SET_REFCNT
#pragma GCC poison Py_RETURN_NONE Py_RETURN_TRUE Py_RETURN_FALSE Py_RETURN_NOTIMPLEMENTED Py_RETURN_RICHCOMPARE
#pragma GCC poison Py_SETREF Py_XSETREF ob_refcnt

#endif
