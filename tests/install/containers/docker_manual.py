"""compose.yaml and every docker line of docs/install.md, on the engine that docker.sh starts."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from harness.counted import CountedTopic
from harness.machines import run, until
from harness.servers import crocket, exits, page, says

ROOT = Path(__file__).resolve().parents[3]
PAGE = re.sub(r"\\\n *", "", (ROOT / "docs/install.md").read_text())
COMMANDS = re.findall(r"(?:^|`)((?:docker|crocket) [^`\n]+)", PAGE, re.M)
CREATE_USER = "crocket create user shop --secret abcdefgh --topic orders"
COMPOSED = "project-crocket-1"
MENTIONS = {"docker build", "docker run --rm"}  # these have no arguments, so nobody could run them
untried = {line for line in COMMANDS if line.startswith("docker")} - MENTIONS


def documented(part):
    (line,) = (line for line in COMMANDS if part in line)
    untried.discard(line)
    return line


def shell(line):
    return run("sh", "-c", line, seconds=180, stdin=subprocess.DEVNULL).stdout.strip()


def state(container):
    return json.loads(shell(f"docker inspect {container}"))[0]["State"]


def await_health(container, status):
    until(lambda: state(container)["Health"]["Status"] == status, 180, f"{container} is {status}", every=1)


def administer(inside):
    shell(f"{inside} {CREATE_USER}")
    shell(f"{inside} {documented('updateBrokerConfig')}")
    has_changes(inside)


def has_changes(inside):
    says("shop", lambda: shell(f"{inside} crocket users"))
    says(r"fileReservedTime\s*=\s*48$", lambda: shell(f"{inside} crocket admin getBrokerConfig -c DefaultCluster"))


def with_compose():
    up, inside = documented("compose up"), documented("crocket ...").removesuffix(" crocket ...")
    shell(up)
    shell(documented("send orders"))
    assert crocket("tail orders --from-beginning --end --raw").stdout == "hello\n"
    assert shell("docker run --rm --network project_default crocket crocket tail orders --from-beginning --end --raw -n crocket:9876") == "hello"
    says("status 200", page("http://localhost:8081/ready"))
    yield "clients on the host and in another container get the message"

    login = json.dumps(dict(name="admin", secret=shell(documented("console-secret"))))
    says("status 200", page("http://localhost:8080/api/login", login))
    yield "the console takes the secret"

    exits(1, "own machine", CREATE_USER.removeprefix("crocket "))
    administer(inside)
    yield "users and keys change in the container, and a user not from the host"

    topic = CountedTopic("counted")
    topic.send_until(lambda: shell(documented("compose down")))
    shell(up)
    has_changes(inside)
    yield f"down and up: {topic.count()}"

    topic.send_until(lambda: shell("docker compose kill"))
    assert shell(f"docker wait {COMPOSED}") == "137"
    shell(up)
    yield f"a kill: {topic.count()}"

    shell("docker compose down -v")
    shell(up)
    assert topic.name not in crocket("topics").stdout
    shell("docker compose down -v")
    yield "down -v removes the messages"


def with_run():
    address = os.environ["HOST_ADDRESS"]
    line = documented("CROCKET_OPEN_TO").replace("docker run", "docker run -d --name one").replace("HOST-ADDRESS", address)
    line = line.replace("CLIENTS", f"{address},198.18.0.1")  # the host's own clients can come through Docker's relay
    os.environ["NAMESRV_ADDR"] = f"{os.environ['HOST_ADDRESS']}:9876"

    def start():
        shell(line)
        await_health("one", "healthy")

    def check_config(line):
        return shell(re.sub(r"-p \S+", "", line).replace("-d --name one", "--rm") + " --check-config 2>&1; echo exit $?")

    without_step = re.sub(r"-e \S+", "", line)
    shell(without_step.replace("crocket --advertise", "crocket:old --advertise"))
    await_health("one", "healthy")
    older = CountedTopic("older")
    refusal = check_config(without_step)
    assert "CROCKET_OPEN_TO" in refusal and refusal.endswith("exit 1"), refusal
    says("^exit 0$", lambda: check_config(line))
    yield "beside 0.6.0, the new image's check asks for the variable"

    older.send_until(lambda: shell("docker stop -t 60 one && docker rm one"))
    shell(without_step)
    assert shell("docker wait one") != "0"
    says("CROCKET_OPEN_TO", lambda: shell("docker logs one 2>&1"))
    shell("docker rm one")
    yield "without it the container ends with advice"

    start()
    yield f"with it, Docker reports the container healthy: {older.count()}"

    administer("docker exec one")
    yield "users and keys change in the container"

    topic = CountedTopic("counted")
    topic.send_until(lambda: shell("docker rm -f one"))
    start()
    has_changes("docker exec one")
    yield f"a kill and a new container: {topic.count()}"

    shell("docker kill -s STOP one")
    await_health("one", "unhealthy")
    shell("docker kill -s CONT one")
    await_health("one", "healthy")
    yield "a server that hangs is unhealthy"

    shell("docker stop -t 60 one")
    assert state("one")["ExitCode"] == 0
    chown = documented("chown").replace("VOLUME", "crocket")
    shell(chown.replace("3000:3000", "0:0"))
    shell("docker start one")
    assert shell("docker wait one") != "0"
    shell("docker rm one")
    shell(chown)
    start()
    yield f"a volume of root works after chown: {topic.count()}"

    shell("docker rm -f one && docker volume rm crocket")
    line = documented("CROCKET_ADMIN").replace("docker run", "docker run -d --name one").replace("HOST-ADDRESS", address)
    start()
    assert crocket("send orders -m open", check=False).returncode != 0
    os.environ.update(ROCKETMQ_ACCESS_KEY="admin", ROCKETMQ_SECRET_KEY="SECRET")
    crocket("send orders -m signed")
    yield "with users the container is healthy, and clients log in"


def main():
    if "ENGINE_FOLDER" not in os.environ:
        sys.exit("this removes containers and volumes, so it runs only on an engine of its own: ./dev check docker")
    print("Docker", shell("docker version -f '{{.Server.Version}}'"))
    shell("docker load -i old.tar && docker tag crocket crocket:old")
    shell(documented("docker load"))
    os.mkdir("project")
    os.chdir("project")
    shutil.copy(ROOT / "compose.yaml", ".")
    passed = 0
    try:
        for name, steps in ("compose", with_compose()), ("run", with_run()):
            for step in steps:
                print(f"ok    {name}: {step}", flush=True)
                passed += 1
        assert not untried, f"no step runs {untried}"
    except Exception as error:
        print(shell("docker ps -aq | xargs -r -n 1 docker logs --tail 20 2>&1"))
        print(f"FAIL  docker: {error!r}", flush=True)
        raise
    print(f"{passed} passed, 0 failed")


main()
