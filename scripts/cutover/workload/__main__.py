"""The workload process, which Workload.ps1 controls.

Standard input has one JSON object per line: the configuration, then commands. The response to each line is a JSON list of
problems. The configuration is not on the command line because it may hold passwords.
"""

import importlib
import json
import sys

from cutover.workload.client import Endpoint
from cutover.workload.clients import Clients
from cutover.workload.recorder import Recorder


def serve(clients: Clients, recorder: Recorder) -> None:
    print("[]", flush=True)
    for line in sys.stdin:
        problems: list[str] = []
        command = json.loads(line)
        match command.pop("command"):
            case "stage":
                recorder.begin(**command)
            case "wait":
                problems = recorder.wait(clients.names, **command)
            case "audit":
                clients.stop()
                clients.audit()
            case unknown:
                problems = [f"unknown command '{unknown}'"]
        print(json.dumps(problems), flush=True)


def main() -> None:
    settings = json.loads(sys.stdin.readline())
    driver = importlib.import_module(f"cutover.{settings['application']}.client")
    endpoints = [Endpoint(**endpoint) for endpoint in settings["endpoints"]]
    with open(settings["history"], "w", encoding="utf-8") as output:
        recorder = Recorder(output)
        recorder.begin("before")
        clients = Clients(driver.connect, endpoints, recorder, settings["interval"], settings["timeout"])
        try:
            serve(clients, recorder)
        finally:
            clients.stop()


if __name__ == "__main__":
    main()
