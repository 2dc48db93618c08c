"""The workload process, which VersionManager.Clients.psm1 controls. It exits when standard input closes.

Standard input has one JSON object per line: the configuration, then commands. The response to each line is a JSON list of
problems. The configuration is not on the command line because it may hold passwords.
"""

import importlib
import json
import sys

from clients.client import Endpoint
from clients.workload.clients import Clients
from clients.workload.recorder import Recorder


def serve(clients: Clients, recorder: Recorder) -> None:
    print("[]", flush=True)
    for line in sys.stdin:
        problems: list[str] = []
        command = json.loads(line)
        match command.pop("command"):
            case "stage":
                recorder.begin(**command)
                clients.start()
            case "wait":
                problems = clients.wait(**command)
            case "stop":
                clients.stop(**command)
            case "audit":
                clients.audit([(found["store"], found["items"]) for found in command["stored"]])
            case unknown:
                problems = [f"unknown command '{unknown}'"]
        print(json.dumps(problems), flush=True)


def main() -> None:
    settings = json.loads(sys.stdin.readline())
    with open(settings["history"], "w", encoding="utf-8", buffering=1) as output:
        recorder = Recorder(output)
        clients = Clients(recorder, settings["interval"], settings["idle"], settings["timeout"], settings["first_order"])
        for module, name in (adapter.split(".") for adapter in settings["adapters"]):
            for endpoint in settings["endpoints"]:
                clients.add(getattr(importlib.import_module(f"clients.adapters.{module}"), name), Endpoint(**endpoint))
        try:
            serve(clients, recorder)
        finally:
            clients.stop(disconnect=True)


if __name__ == "__main__":
    main()
