"""Whether Crocket keeps its promises when things happen to it: ./dev search NAME."""

import importlib
import pkgutil


def modules_of(package):
    """Returns the modules of a package by their names on the command line."""
    names = sorted(module.name for module in pkgutil.iter_modules(package.__path__))
    return {name.replace("_", "-"): importlib.import_module(f"{package.__name__}.{name}") for name in names}
