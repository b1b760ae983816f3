"""deleted and recreated group"""

from harness.protocols import patiently

from ..ledger import Must
from . import Kind

DELETE_GROUP = 207


class Case(Kind):
    protocols = ("remoting",)
    others = "a new group that pops begins at the end"
    without = {"java-sdk": others}

    def delete(self, address):
        self.admin.ask(address, DELETE_GROUP, dict(groupName=self.group, cleanOffset=True))

    def begin(self):
        self.take_all(self.delivered)
        self.client.close()  # a consumer that goes on has its offsets in memory
        for address in self.homes():
            self.delete(address)
        patiently(self.create_group)  # without its offsets, so it gets all messages again

    def excuse(self, operation):
        for body in self.bodies("taken") if operation.drops_consumed else ():  # they were read, and the new group has no offsets yet
            self.ledger.promise(body, Must.NOTHING)
