"""Makes Crocket a broker for Celery. The manual is docs/celery.md.

    import crocket.celery

    app = Celery(broker="crocket://user:secret@host:9876")

kombu, which Celery sends with, has no plug-ins. So importing this module registers the scheme of the URL.
"""

try:
    from kombu.transport import TRANSPORT_ALIASES
except ModuleNotFoundError as error:
    error.add_note('crocket.celery needs Celery: install the package with its extra, as "crocket[celery]"')
    raise

TRANSPORT_ALIASES["crocket"] = "crocket.celery.transport:Transport"
