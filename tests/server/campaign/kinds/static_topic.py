"""static topic"""

from . import Kind


class Case(Kind):
    protocols = ("remoting", "libcrocket")
    others = "RocketMQ's proxy has no static topics"
    without = {"java-sdk": others}

    def create_topic(self):
        self.trial.cluster.admin("updateStaticTopic", "-b", self.trial.homes[0], "-t", self.topic, "-qn", "1")
