"""The load that Locust gives: the nine operations of fwit's plans, by ten users with pauses."""

from locust import HttpUser, constant, task

OPERATIONS = ["get", "set", "setnx", "cas", "delete", "iterate", "publish", "increment", "exists"]


class User(HttpUser):
    wait_time = constant(2)

    @task
    def all_in_turn(self):
        for name in OPERATIONS:
            self.client.get(f"/db/{name}", name=name)
