"""users and permissions"""

from ..ledger import Must
from harness.protocols import Message, Refused, patiently

from . import LIBRARIES, Kind


class Case(Kind):
    protocols = ("remoting",)
    others = "administrators use the Remoting protocol"
    without = dict.fromkeys(LIBRARIES, "producers and consumers do not manage users")
    waits = True
    has_messages = False

    def at_home(self, *command):
        """Without a login, only the machine of a broker may see its users."""
        address = patiently(self.homes)[0]
        try:
            return self.trial.machine_at(address).admin(*command, "-b", address)
        except RuntimeError as error:
            raise Refused(str(error)) from error

    def begin(self):
        for name in ("kept", "deleted"):
            self.at_home("createUser", "-u", f"{self.topic}-{name}", "-p", "a long secret")
        self.at_home("createAcl", "-s", f"User:{self.topic}-kept", "-r", f"Topic:{self.topic}-allowed", "-a", "Pub", "-d", "Allow")
        self.at_home("deleteUser", "-u", f"{self.topic}-deleted")
        for name, must in (("kept", Must.COME), ("allowed", Must.COME), ("deleted", Must.STAY_AWAY)):
            self.ledger.promise(f"{self.topic}-{name}", must)

    def delivered(self):
        users, policies = (self.at_home("listUser"), self.at_home("listAcl")) if self.ledger.promises else ("", "")
        return [Message(self.topic, name) for name in self.ledger.promises if name in (policies if name.endswith("allowed") else users)]
