"""retry"""

from . import GRPC, HTTP, REMOTING, Kind


class Case(Kind):
    protocols = (*REMOTING, *GRPC, *HTTP)
    others = "libcrocket makes the requests of the column remoting"
    waits = lives_as_retry = True
    begun = False

    def begin(self):
        self.take_all(lambda: self.client.fail(self.topic, self.group, dead=False))
        self.begun = True

    def delivered(self):
        if not self.begun:
            return super().delivered()
        if not self.ledger.missing():  # after a crash the first attempts come again, too; earlier they would hide lost retries
            list(super().delivered())
        return self.client.retries(self.topic, self.group)
