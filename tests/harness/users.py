"""Servers with users, and commands as one of them."""

import json
import os

from .servers import NAMES, crocket


def secret_of(user: str) -> str:
    return f"{user}-has-a-long-one"


USERS = {
    "authenticationEnabled": "true",
    "authorizationEnabled": "true",
    "initAuthenticationUser": json.dumps({"username": "admin", "password": secret_of("admin")}),
    "innerClientAuthenticationCredentials": json.dumps({"accessKey": "inner", "secretKey": secret_of("inner")}),
}


def environment(user: str, names: str = NAMES) -> dict[str, str]:
    return os.environ | dict(NAMESRV_ADDR=names, ROCKETMQ_ACCESS_KEY=user, ROCKETMQ_SECRET_KEY=secret_of(user))


def as_admin(*command: str, check: bool = True, names: str = NAMES) -> str:
    return crocket("admin", *command, env=environment("admin", names), check=check).stdout
